package io.millrace.amqp.server;

import io.millrace.amqp.topology.AmqpExchanges;
import io.millrace.amqp.topology.AmqpQueues;
import io.millrace.amqp.wire.AmqpFrame;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.Names;
import io.millrace.amqp.wire.ServerMethod;
import io.millrace.broker.name.QualifiedName;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The methods of a channel that change exchanges and bindings.
 *
 * @param named returns the queue that a name refers to
 */
record ExchangeMethods(AmqpConnection connection, int channel, UnaryOperator<String> named) {
    /** Returns whether the method belongs here. */
    boolean receive(AmqpFrame.OfMethod called) {
        ClientMethod resolved = Names.ofExchanges(called.method(), connection.exchanges()::resolve);
        if (!resolved.equals(called.method())) { // the channel has checked the rights for other names
            Rights.check(connection.caller(), Rights.of(resolved, named));
        }
        return run(new AmqpFrame.OfMethod(channel, called.id(), resolved));
    }

    private boolean run(AmqpFrame.OfMethod called) {
        AmqpExchanges exchanges = connection.exchanges();
        switch (called.method()) {
            case ClientMethod.ExchangeDeclare declare -> {
                Runnable beforeCreation = () -> Rights.check(connection.caller(), Rights.ofCreation(declare));
                call(
                        called,
                        () -> exchanges.declare(declare, beforeCreation),
                        declare.noWait(),
                        ServerMethod.exchangeDeclareOk());
            }
            case ClientMethod.ExchangeDelete delete ->
                call(called, () -> exchanges.delete(delete), delete.noWait(), ServerMethod.exchangeDeleteOk());
            case ClientMethod.Bind bind -> {
                ClientMethod.Bind full = bind.isQueue() ? complete(bind) : bind;
                exchanges.checkBind(full);
                if (bind.isQueue()) {
                    checkQueue(full);
                }
                call(called, () -> exchanges.bind(full), bind.noWait(), ServerMethod.bindOk(bind));
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    /** Refuses another connection's exclusive queue. Only an unbind accepts a queue that does not exist. */
    private void checkQueue(ClientMethod.Bind bind) {
        AmqpQueues queues = connection.services().queues();
        QualifiedName name = connection.caller().qualify(bind.destination());
        if (bind.isAdded() || queues.find(name) != null) {
            var _ = queues.get(name, connection.id());
        }
    }

    /** Without a queue, the last declared one is meant, and without a routing key too, the queue's name is the key. */
    private ClientMethod.Bind complete(ClientMethod.Bind bind) {
        String queue = named.apply(bind.destination());
        String key = bind.destination().isEmpty() && bind.routingKey().isEmpty() ? queue : bind.routingKey();
        return new ClientMethod.Bind(true, bind.isAdded(), queue, bind.source(), key, bind.noWait(), bind.arguments());
    }

    private void call(
            AmqpFrame.OfMethod called, Supplier<CompletableFuture<?>> work, boolean noWait, ServerMethod reply) {
        CompletableFuture<?> change = Rights.audited(
                connection.caller(), called.method(), named, () -> work.get().thenApply(done -> true));
        if (change.isDone() && !change.isCompletedExceptionally()) {
            answer(noWait, reply);
        } else {
            connection.await(channel, called.id(), "", change, done -> answer(noWait, reply));
        }
    }

    private void answer(boolean noWait, ServerMethod reply) {
        if (!noWait) {
            connection.send(channel, reply);
        }
    }
}
