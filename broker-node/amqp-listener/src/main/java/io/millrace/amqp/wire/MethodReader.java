package io.millrace.amqp.wire;

import io.millrace.fields.Fields;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the methods of clients. */
final class MethodReader {
    private MethodReader() {}

    static ClientMethod read(int id, ByteBuf in) {
        return switch (id) {
            case MethodId.CONNECTION_START_OK -> {
                Map<String, @Nullable Object> properties = Fields.table(in);
                String mechanism = Fields.shortString(in);
                yield new ClientMethod.StartOk(properties, mechanism, Fields.longString(in));
            }
            case MethodId.CONNECTION_TUNE_OK ->
                new ClientMethod.TuneOk(Fields.shortInt(in), Fields.longInt(in), Fields.shortInt(in));
            case MethodId.CONNECTION_OPEN -> new ClientMethod.ConnectionOpen(Fields.shortString(in));
            case MethodId.CONNECTION_CLOSE ->
                new ClientMethod.ConnectionClose(Fields.shortInt(in), Fields.shortString(in));
            case MethodId.CONNECTION_CLOSE_OK -> new ClientMethod.ConnectionCloseOk();
            case MethodId.UPDATE_SECRET ->
                new ClientMethod.UpdateSecret(new String(Fields.longString(in), StandardCharsets.UTF_8));
            case MethodId.CHANNEL_OPEN -> new ClientMethod.ChannelOpen();
            case MethodId.CHANNEL_FLOW -> new ClientMethod.ChannelFlow(Fields.octet(in) != 0);
            case MethodId.CHANNEL_FLOW_OK -> new ClientMethod.ChannelFlowOk();
            case MethodId.CHANNEL_CLOSE -> new ClientMethod.ChannelClose(Fields.shortInt(in), Fields.shortString(in));
            case MethodId.CHANNEL_CLOSE_OK -> new ClientMethod.ChannelCloseOk();
            case MethodId.CONFIRM_SELECT -> new ClientMethod.ConfirmSelect(has(Fields.octet(in), 0));
            case MethodId.QUEUE_DECLARE, MethodId.QUEUE_PURGE, MethodId.QUEUE_DELETE -> queue(id, in);
            case MethodId.EXCHANGE_DECLARE, MethodId.EXCHANGE_DELETE -> exchange(id, in);
            case MethodId.EXCHANGE_BIND, MethodId.EXCHANGE_UNBIND, MethodId.QUEUE_BIND, MethodId.QUEUE_UNBIND ->
                bind(id, in);
            case MethodId.CONSUME, MethodId.CANCEL, MethodId.GET, MethodId.QOS -> consuming(id, in);
            case MethodId.TX_SELECT -> new ClientMethod.TxSelect();
            case MethodId.TX_COMMIT -> new ClientMethod.TxCommit();
            case MethodId.TX_ROLLBACK -> new ClientMethod.TxRollback();
            default -> basic(id, in);
        };
    }

    private static ClientMethod exchange(int id, ByteBuf in) {
        Fields.shortInt(in); // reserved
        String exchange = Fields.shortString(in);
        if (id == MethodId.EXCHANGE_DELETE) {
            int flags = Fields.octet(in);
            return new ClientMethod.ExchangeDelete(exchange, has(flags, 0), has(flags, 1));
        }
        String type = Fields.shortString(in);
        int flags = Fields.octet(in);
        return new ClientMethod.ExchangeDeclare(
                exchange,
                type,
                has(flags, 0),
                has(flags, 1),
                has(flags, 2),
                has(flags, 3),
                has(flags, 4),
                Fields.table(in));
    }

    private static ClientMethod bind(int id, ByteBuf in) {
        Fields.shortInt(in); // reserved
        boolean isQueue = id == MethodId.QUEUE_BIND || id == MethodId.QUEUE_UNBIND;
        String destination = isQueue ? queueName(in) : Fields.shortString(in);
        String source = Fields.shortString(in);
        String routingKey = Fields.shortString(in);
        boolean noWait = id != MethodId.QUEUE_UNBIND && has(Fields.octet(in), 0);
        return new ClientMethod.Bind(
                isQueue,
                id == MethodId.QUEUE_BIND || id == MethodId.EXCHANGE_BIND,
                destination,
                source,
                routingKey,
                noWait,
                Fields.table(in));
    }

    private static ClientMethod queue(int id, ByteBuf in) {
        Fields.shortInt(in); // reserved
        String queue = queueName(in);
        int flags = Fields.octet(in);
        return switch (id) {
            case MethodId.QUEUE_PURGE -> new ClientMethod.QueuePurge(queue, has(flags, 0));
            case MethodId.QUEUE_DELETE ->
                new ClientMethod.QueueDelete(queue, has(flags, 0), has(flags, 1), has(flags, 2));
            default ->
                new ClientMethod.QueueDeclare(
                        queue,
                        has(flags, 0),
                        has(flags, 1),
                        has(flags, 2),
                        has(flags, 3),
                        has(flags, 4),
                        Fields.table(in));
        };
    }

    private static ClientMethod consuming(int id, ByteBuf in) {
        if (id == MethodId.QOS) {
            return new ClientMethod.Qos(Fields.longInt(in), Fields.shortInt(in), has(Fields.octet(in), 0));
        }
        if (id == MethodId.CANCEL) {
            return new ClientMethod.Cancel(Fields.shortString(in), has(Fields.octet(in), 0));
        }
        Fields.shortInt(in); // reserved
        String queue = queueName(in);
        if (id == MethodId.GET) {
            return new ClientMethod.Get(queue, has(Fields.octet(in), 0));
        }
        String tag = Fields.shortString(in);
        int flags = Fields.octet(in);
        return new ClientMethod.Consume(
                queue, tag, has(flags, 0), has(flags, 1), has(flags, 2), has(flags, 3), Fields.table(in));
    }

    private static ClientMethod basic(int id, ByteBuf in) {
        return switch (id) {
            case MethodId.PUBLISH -> {
                Fields.shortInt(in); // reserved
                String exchange = Fields.shortString(in);
                String routingKey = Fields.shortString(in);
                int flags = Fields.octet(in);
                yield new ClientMethod.Publish(exchange, routingKey, has(flags, 0), has(flags, 1));
            }
            case MethodId.ACK -> new ClientMethod.Ack(Fields.longLong(in), has(Fields.octet(in), 0));
            case MethodId.NACK -> {
                long tag = Fields.longLong(in);
                int flags = Fields.octet(in);
                yield new ClientMethod.Nack(tag, has(flags, 0), has(flags, 1));
            }
            case MethodId.REJECT -> new ClientMethod.Nack(Fields.longLong(in), false, has(Fields.octet(in), 0));
            case MethodId.RECOVER, MethodId.RECOVER_ASYNC ->
                new ClientMethod.Recover(has(Fields.octet(in), 0), id == MethodId.RECOVER);
            default ->
                throw new AmqpException(
                        ReplyCode.COMMAND_INVALID, "unknown method " + (id & 0xFFFF) + " in class " + (id >>> 16));
        };
    }

    private static boolean has(int flags, int bit) {
        return (flags >> bit & 1) != 0;
    }

    private static String queueName(ByteBuf in) {
        return Names.withoutLineBreaks(Fields.shortString(in));
    }
}
