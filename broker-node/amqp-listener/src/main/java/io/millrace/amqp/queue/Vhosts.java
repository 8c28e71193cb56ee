package io.millrace.amqp.queue;

import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;

/** The virtual hosts of AMQP, which are namespaces. Pure. */
public final class Vhosts {
    private Vhosts() {}

    /** Returns the namespace of a virtual host. {@code /} is the default one; {@code /acme} and {@code acme} are the same. */
    public static Namespace namespace(String vhost) {
        return vhost.equals("/")
                ? Namespace.DEFAULT
                : new Namespace(vhost.startsWith("/") ? vhost.substring(1) : vhost);
    }

    /** Returns a queue as RabbitMQ names it in errors. Programs match this text. */
    public static String queue(QualifiedName queue) {
        return "queue " + inVhost(queue);
    }

    /** Does the same for an exchange. */
    public static String exchange(QualifiedName exchange) {
        return "exchange " + inVhost(exchange);
    }

    private static String inVhost(QualifiedName name) {
        return "'" + name.name() + "' in vhost '"
                + (name.namespace().isDefault() ? "/" : name.namespace().name()) + "'";
    }
}
