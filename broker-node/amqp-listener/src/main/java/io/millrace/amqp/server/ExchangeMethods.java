package io.millrace.amqp.server;

import io.millrace.amqp.topology.AmqpExchanges;
import io.millrace.amqp.wire.AmqpFrame;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.ServerMethod;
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
        AmqpExchanges exchanges = connection.exchanges();
        if (called.method() instanceof ClientMethod.ExchangeDeclare declare) {
            Runnable beforeCreation = () -> Rights.check(connection.caller(), Rights.ofCreation(declare));
            call(
                    called,
                    () -> exchanges.declare(declare, beforeCreation),
                    declare.noWait(),
                    ServerMethod.exchangeDeclareOk());
        } else if (called.method() instanceof ClientMethod.ExchangeDelete delete) {
            call(called, () -> exchanges.delete(delete), delete.noWait(), ServerMethod.exchangeDeleteOk());
        } else if (called.method() instanceof ClientMethod.Bind bind) {
            ClientMethod.Bind full = bind.isQueue() ? complete(bind) : bind;
            exchanges.checkBind(full);
            if (bind.isQueue() && bind.isAdded()) {
                var unused = connection
                        .services()
                        .queues()
                        .get(connection.caller().qualify(full.destination()), connection.id());
            }
            call(called, () -> exchanges.bind(full), bind.noWait(), ServerMethod.bindOk(bind));
        } else {
            return false;
        }
        return true;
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
