package io.millrace.amqp.server;

import com.google.common.primitives.Ints;
import io.millrace.amqp.consume.ChannelDeliveries;
import io.millrace.amqp.consume.ConsumerSpec;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Replies;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.AmqpFrame;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.amqp.wire.ServerMethod;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The methods of a channel that receive and settle messages. While one of them waits for a queue, the connection's other
 * channels continue. Used on the event loop.
 */
final class ConsumerMethods {
    private static final String PRIORITY = "x-priority";
    private static final String STREAM_OFFSET = "x-stream-offset";

    private final AmqpConnection connection;
    private final int channel;
    private final ChannelDeliveries deliveries;
    private final UnaryOperator<String> named;

    /** Completes when the last method has its reply, or the channel has ended. */
    private CompletableFuture<Boolean> answered = CompletableFuture.completedFuture(true);

    /** @param named returns the queue that a name in a method refers to */
    ConsumerMethods(AmqpConnection connection, int channel, ChannelDeliveries deliveries, UnaryOperator<String> named) {
        this.connection = connection;
        this.channel = channel;
        this.deliveries = deliveries;
        this.named = named;
    }

    /** Completes when the channel may run its next method. */
    CompletableFuture<?> answered() {
        return answered;
    }

    /** Returns whether the method belongs here. */
    boolean receive(AmqpFrame.OfMethod called) {
        ClientMethod method = called.method();
        switch (method) {
            case ClientMethod.Ack ack -> deliveries.messages().ack(ack.tag(), ack.multiple());
            case ClientMethod.Nack nack -> deliveries.messages().nack(nack.tag(), nack.multiple(), nack.requeue());
            case ClientMethod.Recover recover -> recover(recover);
            case ClientMethod.Qos qos -> qos(called, qos);
            case ClientMethod.Consume consume -> consume(called, consume);
            case ClientMethod.Cancel cancel -> {
                ServerMethod reply = ServerMethod.cancelOk(cancel.tag());
                await(called, deliveries.cancel(cancel.tag()), done -> replyIf(!cancel.noWait(), reply));
            }
            case ClientMethod.Get get -> get(called, get);
            default -> {
                return false;
            }
        }
        return true;
    }

    private void recover(ClientMethod.Recover recover) {
        if (!recover.requeue()) {
            throw new AmqpException(ReplyCode.NOT_IMPLEMENTED, "requeue=false");
        }
        deliveries.messages().recover();
        replyIf(recover.isAnswered(), ServerMethod.recoverOk());
    }

    private void qos(AmqpFrame.OfMethod called, ClientMethod.Qos qos) {
        if (qos.prefetchSize() != 0) {
            throw new AmqpException(ReplyCode.NOT_IMPLEMENTED, "prefetch_size!=0 (" + qos.prefetchSize() + ")");
        }
        await(
                called,
                deliveries.qos(qos.prefetchCount(), qos.global()),
                done -> connection.send(channel, ServerMethod.qosOk()));
    }

    private void consume(AmqpFrame.OfMethod called, ClientMethod.Consume consume) {
        if (consume.arguments().containsKey(STREAM_OFFSET)) {
            throw AmqpException.unsupported("reading a stream (" + STREAM_OFFSET + ")", "omit the argument");
        }
        AmqpQueue queue = queue(consume.queue());
        String tag = consume.tag().isEmpty() ? "amq.ctag-" + UUID.randomUUID() : consume.tag();
        int priority = priority(consume.arguments().getOrDefault(PRIORITY, 0));
        ConsumerSpec spec = new ConsumerSpec(tag, queue, !consume.noAck(), priority, consume.exclusive());
        await(called, deliveries.consume(spec), admitted -> replyIf(!consume.noWait(), ServerMethod.consumeOk(tag)));
    }

    private static int priority(@Nullable Object value) {
        if (value instanceof Number number) {
            return Ints.saturatedCast(number.longValue());
        }
        throw AmqpException.preconditionFailed("invalid arg '" + PRIORITY + "': must be a number");
    }

    private void get(AmqpFrame.OfMethod called, ClientMethod.Get get) {
        AmqpQueue queue = queue(get.queue());
        if (!get.noAck() && !connection.stateLimits().unacked().hasRoom()) {
            throw AmqpException.preconditionFailed(
                    "not enough memory for more unacked messages on this connection; acknowledge messages first");
        }
        await(called, deliveries.get(queue, !get.noAck()), isFound -> replyIf(!isFound, ServerMethod.getEmpty()));
    }

    private AmqpQueue queue(String name) {
        return connection.services().queues().get(connection.caller().qualify(named.apply(name)), connection.id());
    }

    private void replyIf(boolean isWanted, ServerMethod reply) {
        if (isWanted) {
            connection.send(channel, reply);
        }
    }

    /** Replies in the task that completes the call, so that no delivery comes between the two. */
    private <T> void await(AmqpFrame.OfMethod called, CompletableFuture<T> call, Consumer<T> reply) {
        CompletableFuture<Boolean> pending = new CompletableFuture<>();
        answered = pending;
        var _ = call.whenComplete((result, failure) -> {
            if (!pending.complete(true)) {
                return; // the channel has ended
            }
            if (failure == null) {
                reply.accept(result);
            } else {
                connection.failed(
                        channel,
                        called.id(),
                        Replies.of(failure, connection.caller().qualify("")));
            }
        });
    }

    /** Closes the channel if a message is unacked for too long. Acks may wait in a socket that is not being read. */
    void checkTimeout() {
        Duration timeout = connection.services().consumerTimeout();
        if (!timeout.isZero() && connection.isReading() && deliveries.messages().oldestAgeNanos() > timeout.toNanos()) {
            String why = "delivery acknowledgement on channel " + channel + " timed out after " + timeout.toMillis()
                    + " ms; acknowledge messages sooner, or increase amqp.consumer-timeout";
            connection.failed(channel, 0, AmqpException.preconditionFailed(why));
        }
    }

    /** As {@link ChannelDeliveries#end}. A method that waits gets no reply. */
    CompletableFuture<Void> end() {
        answered.complete(false);
        return deliveries.end();
    }
}
