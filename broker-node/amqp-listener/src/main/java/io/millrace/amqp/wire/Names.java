package io.millrace.amqp.wire;

import java.util.function.UnaryOperator;

/** Normalizes the names of queues and exchanges in methods. */
public final class Names {
    private Names() {}

    /** Removes carriage returns and line feeds, as RabbitMQ does. */
    public static String withoutLineBreaks(String name) {
        return name.replace("\n", "").replace("\r", "");
    }

    /** Replaces the names of exchanges in a method that declares, deletes or binds them. */
    public static ClientMethod ofExchanges(ClientMethod method, UnaryOperator<String> resolve) {
        if (method instanceof ClientMethod.ExchangeDeclare declare) {
            return new ClientMethod.ExchangeDeclare(
                    resolve.apply(declare.exchange()),
                    declare.type(),
                    declare.passive(),
                    declare.durable(),
                    declare.autoDelete(),
                    declare.internal(),
                    declare.noWait(),
                    declare.arguments());
        }
        if (method instanceof ClientMethod.ExchangeDelete delete) {
            return new ClientMethod.ExchangeDelete(
                    resolve.apply(delete.exchange()), delete.ifUnused(), delete.noWait());
        }
        if (method instanceof ClientMethod.Bind bind) {
            String destination = bind.isQueue() ? bind.destination() : resolve.apply(bind.destination());
            return new ClientMethod.Bind(
                    bind.isQueue(),
                    bind.isAdded(),
                    destination,
                    resolve.apply(bind.source()),
                    bind.routingKey(),
                    bind.noWait(),
                    bind.arguments());
        }
        return method;
    }
}
