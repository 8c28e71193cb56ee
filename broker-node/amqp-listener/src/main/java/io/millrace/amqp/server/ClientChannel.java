package io.millrace.amqp.server;

import io.millrace.amqp.consume.ChannelDeliveries;
import io.millrace.amqp.consume.ChannelStatus;
import io.millrace.amqp.consume.HeldMessages;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.state.Outstanding;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.AmqpFrame;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.amqp.wire.ServerMethod;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.management.ClientConnection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One channel of a connection. It passes each method to the part that serves it. Used on the event loop. */
final class ClientChannel {
    private final AmqpConnection connection;
    private final int number;
    private final Outstanding outstanding = new Outstanding();
    private final DirectReplies replies;
    private final Publishes publishes;
    private final ChannelDeliveries deliveries;
    private final ConsumerMethods consumers;
    private final QueueMethods queues;
    private final ExchangeMethods exchanges;
    private final Transactions transactions;
    private @Nullable CompletableFuture<Void> end;

    ClientChannel(AmqpConnection connection, int number) {
        this.connection = connection;
        this.number = number;
        this.deliveries = new ChannelDeliveries(new ConnectionHost(connection, number), outstanding);
        HeldMessages messages = deliveries.messages();
        this.replies = new DirectReplies(connection, number, messages::skipTag, deliveries::hasTag);
        this.publishes = new Publishes(connection, number, outstanding, replies);
        this.queues = new QueueMethods(connection, number, messages::settled);
        this.consumers = new ConsumerMethods(connection, number, deliveries, queues::named);
        this.exchanges = new ExchangeMethods(connection, number, queues::named);
        this.transactions = new Transactions(connection, number, publishes, messages);
    }

    void receive(AmqpFrame frame) {
        if (end != null) {
            // The channel was closed with an error: the client has not read that yet.
            if (frame instanceof AmqpFrame.OfMethod called
                    && (called.method() instanceof ClientMethod.ChannelCloseOk
                            || called.method() instanceof ClientMethod.ChannelClose)) {
                connection.forget(number);
                if (called.method() instanceof ClientMethod.ChannelClose) {
                    connection.send(number, ServerMethod.channelCloseOk());
                }
            }
            return;
        }
        switch (frame) {
            case AmqpFrame.OfHeader header -> publishes.header(header);
            case AmqpFrame.OfBody body -> publishes.body(body.bytes());
            case AmqpFrame.OfMethod called -> {
                if (publishes.isArriving()) {
                    throw new AmqpException(
                            ReplyCode.UNEXPECTED_FRAME, "expected a content frame, but received a method frame");
                }
                if (consumers.answered().isDone() || called.method() instanceof ClientMethod.Ack) {
                    receive(called);
                } else {
                    // Clients rarely send a method before the last reply. Only then do the other channels wait too.
                    connection.await(number, called.id(), "", consumers.answered(), done -> receive(frame));
                }
            }
            default ->
                throw new AmqpException(ReplyCode.UNEXPECTED_FRAME, "heartbeat frames must be sent on channel 0");
        }
    }

    private void receive(AmqpFrame.OfMethod called) {
        if (replies.receive(called)) {
            return;
        }
        ClientMethod method = called.method();
        if (connection.caller().access() != null) {
            Rights.check(connection.caller(), Rights.of(method, queues::named));
        }
        if (method instanceof ClientMethod.Publish publish) {
            publishes.begin(publish);
        } else if (method instanceof ClientMethod.ConfirmSelect select) {
            publishes.select();
            reply(select.noWait(), ServerMethod.selectOk());
        } else if (method instanceof ClientMethod.ChannelClose) {
            connection.await(number, called.id(), "", end(), done -> {
                connection.forget(number);
                connection.send(number, ServerMethod.channelCloseOk());
            });
        } else if (method instanceof ClientMethod.ChannelFlow flow) {
            if (!flow.active()) {
                throw new AmqpException(ReplyCode.NOT_IMPLEMENTED, "active=false");
            }
            reply(false, ServerMethod.channelFlowOk(true));
        } else if (!consumers.receive(called)
                && !queues.receive(called)
                && !exchanges.receive(called)
                && !transactions.receive(called)) {
            throw new AmqpException(ReplyCode.CHANNEL_ERROR, "unexpected method on an open channel");
        }
    }

    private void reply(boolean noWait, ServerMethod reply) {
        if (!noWait) {
            connection.send(number, reply);
        }
    }

    ChannelDeliveries deliveries() {
        return deliveries;
    }

    ClientConnection.Channel describe() {
        ChannelStatus status = deliveries.status();
        List<ClientConnection.Consumer> consumers = status.consumers().stream()
                .map(one -> new ClientConnection.Consumer(
                        one.tag(),
                        one.queue().name(),
                        one.isAcked(),
                        one.isExclusive(),
                        one.prefetch(),
                        one.priority()))
                .toList();
        return new ClientConnection.Channel(
                number,
                status.prefetch(),
                status.globalPrefetch(),
                status.unacked(),
                publishes.unconfirmed(),
                publishes.isConfirming(),
                publishes.isTransactional(),
                consumers);
    }

    /** Whether a message of the client waits for memory, or to be stored. */
    boolean hasWaitingMessages() {
        return publishes.hasWaitingMessages();
    }

    /** Passes on the acks that have arrived. */
    void flush() {
        deliveries.messages().flush();
    }

    void resumeConsumers() {
        deliveries.resume();
    }

    /** Checks the timeouts. Called every few seconds. */
    void tick() {
        deliveries.tick();
        consumers.checkTimeout();
    }

    /** Cancels the consumers of queues that the client may not read any more. Others get their messages. */
    void checkRights() {
        deliveries.revoke(queue -> !connection.caller().mayOrReport(Operation.READ, Resource.queue(queue.name())));
    }

    boolean consumes(Predicate<AmqpQueue> queues) {
        return deliveries.consumes(queues);
    }

    /** Closes the channel with a reply. */
    void fail(AmqpException why, int method) {
        var _ = end();
        connection.send(number, ServerMethod.channelClose(why.code(), why.text(), method));
    }

    /** Gives back what the client has not acked. Completes when that is stored, and auto-delete queues are deleted. */
    CompletableFuture<Void> end() {
        CompletableFuture<Void> begun = end;
        if (begun == null) {
            publishes.end();
            replies.end();
            begun = consumers.end();
            end = begun;
        }
        return begun;
    }
}
