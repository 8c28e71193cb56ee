package io.millrace.amqp.server;

import io.millrace.amqp.queue.Message;
import io.millrace.amqp.queue.Replies;
import io.millrace.amqp.reply.ReplyAddress;
import io.millrace.amqp.reply.ReplyMemory;
import io.millrace.amqp.reply.ReplyRoutes;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.AmqpFrame;
import io.millrace.amqp.wire.AmqpFrameWriter;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.amqp.wire.ServerMethod;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The methods of a channel that use the pseudo-queue of direct reply-to. They need no permissions, since they reach only
 * the replies to the channel's own requests. Used on the event loop.
 */
final class DirectReplies {
    private final AmqpConnection connection;
    private final int channel;
    private final ReplyRoutes routes;
    private final LongSupplier deliveryTags;
    private final Predicate<String> isQueueConsumer;
    private @Nullable Subscription current;

    /** @param isQueueConsumer whether another consumer of the channel has a tag */
    DirectReplies(
            AmqpConnection connection, int channel, LongSupplier deliveryTags, Predicate<String> isQueueConsumer) {
        this.connection = connection;
        this.channel = channel;
        this.routes = connection.services().publisher().replies();
        this.deliveryTags = deliveryTags;
        this.isQueueConsumer = isQueueConsumer;
    }

    /** Returns whether the method belongs here. */
    boolean receive(AmqpFrame.OfMethod called) {
        if (called.method() instanceof ClientMethod.Consume consume
                && (consume.queue().equals(ReplyAddress.PSEUDO_QUEUE) || hasTag(consume.tag()))) {
            consume(consume);
            return true;
        }
        if (called.method() instanceof ClientMethod.Cancel cancel && hasTag(cancel.tag())) {
            end();
            answer(cancel.noWait(), ServerMethod.cancelOk(cancel.tag()));
            return true;
        }
        return called.method() instanceof ClientMethod.QueueDeclare declare && declare(declare, called.id());
    }

    private boolean hasTag(String tag) {
        return current != null && current.tag.equals(tag);
    }

    private void consume(ClientMethod.Consume method) {
        String tag = method.tag().isEmpty() ? "amq.ctag-" + UUID.randomUUID() : method.tag();
        if (hasTag(tag) || isQueueConsumer.test(tag)) {
            throw new AmqpException(ReplyCode.NOT_ALLOWED, "attempt to reuse consumer tag '" + tag + "'");
        }
        if (!method.noAck()) {
            throw AmqpException.preconditionFailed("direct replies cannot be acknowledged; consume with no_ack");
        }
        if (current != null) {
            throw AmqpException.preconditionFailed("this channel already consumes " + ReplyAddress.PSEUDO_QUEUE);
        }
        current = new Subscription(tag);
        answer(method.noWait(), ServerMethod.consumeOk(tag));
    }

    /** Creates nothing. A server declares the address of a request to learn whether its client still waits. */
    private boolean declare(ClientMethod.QueueDeclare method, int id) {
        String name = method.queue();
        Runnable declared = () -> answer(method.noWait(), ServerMethod.declareOk(name, 0, 1));
        if (name.equals(ReplyAddress.PSEUDO_QUEUE)) {
            declared.run();
            return true;
        }
        ReplyAddress address = ReplyAddress.parse(connection.caller().namespace(), name);
        if (address != null) {
            connection.await(channel, id, name, routes.exists(address), exists -> {
                if (!exists) {
                    throw Replies.noQueue(connection.caller().qualify(name));
                }
                declared.run();
            });
        }
        return address != null;
    }

    private void answer(boolean noWait, ServerMethod reply) {
        if (!noWait) {
            connection.send(channel, reply);
        }
    }

    /**
     * Returns where the replies to the channel's requests go.
     *
     * @throws AmqpException PRECONDITION_FAILED if the channel does not consume them
     */
    ReplyAddress address() {
        if (current == null) {
            throw AmqpException.preconditionFailed("the channel has no reply consumer; consume "
                    + ReplyAddress.PSEUDO_QUEUE + " on this channel before publishing the request");
        }
        return current.address;
    }

    void end() {
        if (current != null) {
            routes.unregister(current.address);
            current = null;
        }
    }

    private final class Subscription implements ReplyRoutes.Receiver {
        private final String tag;
        private final ReplyMemory memory;
        private final ReplyAddress address;

        Subscription(String tag) {
            this.tag = tag;
            this.memory = new ReplyMemory(
                    connection.windows().all(),
                    connection.services().admission(),
                    connection.caller(),
                    connection::evict);
            this.address = routes.register(connection.caller().namespace(), this);
        }

        @Override
        public void receive(Message reply) {
            Runnable release = memory.tryReserve(reply);
            if (release == null) {
                routes.dropped();
                return;
            }
            Outbox.Listener listener = isWritten -> {
                release.run();
                if (!isWritten) {
                    routes.dropped();
                }
            };
            connection.loop().execute(() -> deliver(reply, listener));
        }

        private void deliver(Message reply, Outbox.Listener listener) {
            if (current != this) {
                listener.done(false);
                return;
            }
            AmqpFrameWriter frames = AmqpFrameWriter.content(
                    channel,
                    ServerMethod.deliver(tag, deliveryTags.getAsLong(), false, "", reply.routingKey()),
                    reply.properties(),
                    reply.body(),
                    connection.handshake().frame());
            connection.outbox().deliver(frames, listener);
        }
    }
}
