package io.millrace.amqp.server;

import io.millrace.amqp.queue.Replies;
import io.millrace.amqp.topology.AmqpQueues;
import io.millrace.amqp.topology.AmqpQueues.Figures;
import io.millrace.amqp.wire.AmqpFrame;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.ServerMethod;
import io.millrace.broker.access.Caller;
import io.millrace.broker.name.QualifiedName;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The methods of a channel that declare, purge and delete queues. */
final class QueueMethods {
    private final AmqpConnection connection;
    private final AmqpQueues queues;
    private final int channel;
    private final Supplier<CompletableFuture<Void>> settled;

    /** The queue that the channel declared last: an empty name means this one. */
    private String last = "";

    /** @param settled completes when all that the client did before on this channel is stored */
    QueueMethods(AmqpConnection connection, int channel, Supplier<CompletableFuture<Void>> settled) {
        this.connection = connection;
        this.queues = connection.services().queues();
        this.channel = channel;
        this.settled = settled;
    }

    /** Returns the name of the queue that a method refers to. */
    String named(String queue) {
        if (queue.isEmpty() && last.isEmpty()) {
            throw Replies.noQueue(qualify(""));
        }
        return queue.isEmpty() ? last : queue;
    }

    /** Returns whether the method belongs here. */
    boolean receive(AmqpFrame.OfMethod called) {
        switch (called.method()) {
            case ClientMethod.QueueDeclare declare -> declare(called, declare);
            case ClientMethod.QueuePurge purge -> {
                String queue = named(purge.queue());
                call(called, queue, () -> queues.purge(qualify(queue), connection.id()), count -> {
                    if (!purge.noWait()) {
                        connection.send(channel, ServerMethod.purgeOk(count));
                    }
                });
            }
            case ClientMethod.QueueDelete delete -> {
                String queue = named(delete.queue());
                call(
                        called,
                        queue,
                        () -> queues.delete(qualify(queue), connection.id(), delete.ifUnused(), delete.ifEmpty()),
                        count -> {
                            if (!delete.noWait()) {
                                connection.send(channel, ServerMethod.deleteOk(count));
                            }
                        });
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    private void declare(AmqpFrame.OfMethod called, ClientMethod.QueueDeclare declare) {
        String queue = !declare.queue().isEmpty() ? declare.queue() : declare.passive() ? named("") : newName();
        Consumer<Figures> declared = figures -> {
            last = queue;
            if (!declare.noWait()) {
                connection.send(channel, ServerMethod.declareOk(queue, figures.messages(), figures.consumers()));
            }
        };
        if (declare.passive()) {
            call(called, queue, () -> queues.declarePassive(qualify(queue), connection.id()), declared);
        } else {
            AmqpQueues.Wanted wanted = new AmqpQueues.Wanted(
                    connection.caller(),
                    qualify(queue),
                    declare.durable(),
                    declare.exclusive(),
                    declare.autoDelete(),
                    declare.arguments(),
                    /* claimsRoute= */ true);
            Caller caller = connection.caller();
            Runnable beforeCreation = () -> Rights.check(caller, Rights.ofCreation(declare));
            call(called, queue, () -> queues.declare(wanted, connection.id(), beforeCreation), declared);
        }
    }

    private <T> void call(
            AmqpFrame.OfMethod called, String queue, Supplier<CompletableFuture<T>> work, Consumer<T> then) {
        CompletableFuture<T> result = Rights.audited(
                connection.caller(),
                called.method(),
                this::named,
                () -> settled.get().thenCompose(done -> work.get()));
        connection.await(channel, called.id(), queue, result, then);
    }

    private QualifiedName qualify(String queue) {
        return connection.caller().qualify(queue);
    }

    private static String newName() {
        UUID random = UUID.randomUUID();
        byte[] bytes = ByteBuffer.allocate(16)
                .putLong(random.getMostSignificantBits())
                .putLong(random.getLeastSignificantBits())
                .array();
        return "amq.gen-" + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }
}
