package io.millrace.amqp.wire;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The methods that clients send. The names are those of the specification. */
public sealed interface ClientMethod {
    // ---- connection

    record StartOk(Map<String, @Nullable Object> properties, String mechanism, byte[] response)
            implements ClientMethod {}

    record TuneOk(int channelMax, long frameMax, int heartbeat) implements ClientMethod {}

    record ConnectionOpen(String vhost) implements ClientMethod {}

    record ConnectionClose(int code, String text) implements ClientMethod {}

    record ConnectionCloseOk() implements ClientMethod {}

    /** @param secret the new password or token */
    record UpdateSecret(String secret) implements ClientMethod {
        /** Returns no secret. */
        @Override
        public String toString() {
            return "UpdateSecret";
        }
    }

    // ---- channel

    record ChannelOpen() implements ClientMethod {}

    record ChannelFlow(boolean active) implements ClientMethod {}

    record ChannelFlowOk() implements ClientMethod {}

    record ChannelClose(int code, String text) implements ClientMethod {}

    record ChannelCloseOk() implements ClientMethod {}

    // ---- exchange

    record ExchangeDeclare(
            String exchange,
            String type,
            boolean passive,
            boolean durable,
            boolean autoDelete,
            boolean internal,
            boolean noWait,
            Map<String, @Nullable Object> arguments)
            implements ClientMethod {}

    record ExchangeDelete(String exchange, boolean ifUnused, boolean noWait) implements ClientMethod {}

    /**
     * The methods bind and unbind, of exchanges and of queues.
     *
     * @param isQueue whether the destination is a queue
     * @param isAdded false: unbind
     */
    record Bind(
            boolean isQueue,
            boolean isAdded,
            String destination,
            String source,
            String routingKey,
            boolean noWait,
            Map<String, @Nullable Object> arguments)
            implements ClientMethod {}

    // ---- queue

    record QueueDeclare(
            String queue,
            boolean passive,
            boolean durable,
            boolean exclusive,
            boolean autoDelete,
            boolean noWait,
            Map<String, @Nullable Object> arguments)
            implements ClientMethod {}

    record QueuePurge(String queue, boolean noWait) implements ClientMethod {}

    record QueueDelete(String queue, boolean ifUnused, boolean ifEmpty, boolean noWait) implements ClientMethod {}

    // ---- basic

    record Qos(long prefetchSize, int prefetchCount, boolean global) implements ClientMethod {}

    record Consume(
            String queue,
            String tag,
            boolean noLocal,
            boolean noAck,
            boolean exclusive,
            boolean noWait,
            Map<String, @Nullable Object> arguments)
            implements ClientMethod {}

    record Cancel(String tag, boolean noWait) implements ClientMethod {}

    record Publish(String exchange, String routingKey, boolean mandatory, boolean immediate) implements ClientMethod {}

    record Get(String queue, boolean noAck) implements ClientMethod {}

    record Ack(long tag, boolean multiple) implements ClientMethod {}

    /** A reject, or a nack, which can also mean several messages. */
    record Nack(long tag, boolean multiple, boolean requeue) implements ClientMethod {}

    /** @param isAnswered false: the deprecated form, which has no reply */
    record Recover(boolean requeue, boolean isAnswered) implements ClientMethod {}

    record ConfirmSelect(boolean noWait) implements ClientMethod {}

    // ---- transactions

    record TxSelect() implements ClientMethod {}

    record TxCommit() implements ClientMethod {}

    record TxRollback() implements ClientMethod {}
}
