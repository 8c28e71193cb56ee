package io.millrace.amqp.queue;

import io.millrace.broker.name.QualifiedName;

/** The virtual hosts of AMQP, which are namespaces. Pure. */
public final class Vhosts {
    private Vhosts() {}

    /** Returns a queue as RabbitMQ names it in errors. Programs match this text. */
    public static String queue(QualifiedName queue) {
        return "queue " + inVhost(queue);
    }

    /** Does the same for an exchange. */
    public static String exchange(QualifiedName exchange) {
        return "exchange " + inVhost(exchange);
    }

    private static String inVhost(QualifiedName name) {
        return "'" + name.name() + "' in vhost '" + name.namespace().vhost() + "'";
    }
}
