package io.millrace.amqp.manage;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.server.Rights;
import io.millrace.amqp.server.Services;
import io.millrace.amqp.topology.AmqpExchanges;
import io.millrace.amqp.topology.AmqpQueues;
import io.millrace.amqp.topology.ExchangesByVhost;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.broker.access.Caller;
import java.util.function.Consumer;

/** Stores the changes. Thread safe. */
record AppliedChanges(Services services, ExchangesByVhost vhosts, BlockingCalls calls) implements TopologyChanges {
    @Override
    public boolean declareExchange(Caller caller, ClientMethod.ExchangeDeclare method) {
        AmqpExchanges exchanges = vhosts.of(caller.namespace());
        boolean isNew = exchanges.find(method.exchange()) == null;
        return calls.run(
                caller,
                method,
                "exchange/" + method.exchange(),
                () -> exchanges
                        .declare(method, () -> Rights.check(caller, Rights.ofCreation(method)))
                        .thenApply(done -> isNew));
    }

    @Override
    public boolean declareQueue(Caller caller, ClientMethod.QueueDeclare method, Consumer<AmqpQueue> checkExisting) {
        var wanted = new AmqpQueues.Wanted(
                caller,
                caller.qualify(method.queue()),
                method.durable(),
                false,
                method.autoDelete(),
                method.arguments(),
                /* claimsRoute= */ false);
        AmqpQueue known = services.queues().find(wanted.queue());
        return calls.run(caller, method, "queue/" + method.queue(), () -> {
            if (known != null) {
                checkExisting.accept(known);
            }
            return services.queues()
                    .declare(
                            wanted,
                            MessageTransfers.NO_CONNECTION,
                            () -> Rights.check(caller, Rights.ofCreation(method)))
                    .thenApply(done -> known == null);
        });
    }

    @Override
    public boolean bind(Caller caller, ClientMethod.Bind method, boolean isStored) {
        AmqpExchanges exchanges = vhosts.of(caller.namespace());
        return calls.run(caller, method, "exchange/" + method.source(), () -> {
            exchanges.checkBind(method);
            if (method.isQueue() && (method.isAdded() || isStored)) {
                var _ = services.queues().get(caller.qualify(method.destination()), MessageTransfers.NO_CONNECTION);
            }
            return exchanges.bind(method).thenApply(done -> isStored != method.isAdded());
        });
    }
}
