package io.millrace.amqp.wire;

import io.millrace.fields.Fields;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.Consumer;

/** A method that the broker sends, encoded: id and arguments. */
public final class ServerMethod {
    private final byte[] payload;

    private ServerMethod(int id, Consumer<ByteBuf> arguments) {
        ByteBuf out = Unpooled.buffer(64).writeInt(id);
        arguments.accept(out);
        payload = ByteBufUtil.getBytes(out);
    }

    private ServerMethod(byte[] payload) {
        this.payload = payload;
    }

    private static ServerMethod plain(int id) {
        return new ServerMethod(id, out -> {});
    }

    byte[] payload() {
        return payload;
    }

    // ---- connection

    public static ServerMethod start(Map<String, ?> properties, String mechanisms) {
        return new ServerMethod(MethodId.CONNECTION_START, out -> {
            out.writeByte(0).writeByte(9);
            Fields.writeTable(out, properties);
            Fields.writeLongString(out, mechanisms.getBytes(StandardCharsets.UTF_8));
            Fields.writeLongString(out, "en_US".getBytes(StandardCharsets.UTF_8));
        });
    }

    public static ServerMethod tune(int channelMax, int frameMax, int heartbeat) {
        return new ServerMethod(
                MethodId.CONNECTION_TUNE,
                out -> out.writeShort(channelMax).writeInt(frameMax).writeShort(heartbeat));
    }

    public static ServerMethod connectionOpenOk() {
        return new ServerMethod(MethodId.CONNECTION_OPEN_OK, out -> out.writeByte(0));
    }

    /** @param cause the id of the method that failed; 0: none */
    public static ServerMethod connectionClose(ReplyCode code, String text, int cause) {
        return new ServerMethod(MethodId.CONNECTION_CLOSE, out -> close(out, code, text, cause));
    }

    public static ServerMethod connectionCloseOk() {
        return plain(MethodId.CONNECTION_CLOSE_OK);
    }

    public static ServerMethod updateSecretOk() {
        return plain(MethodId.UPDATE_SECRET_OK);
    }

    private static void close(ByteBuf out, ReplyCode code, String text, int cause) {
        out.writeShort(code.number());
        Fields.writeShortString(out, text);
        out.writeInt(cause);
    }

    // ---- channel

    public static ServerMethod channelOpenOk() {
        return new ServerMethod(MethodId.CHANNEL_OPEN_OK, out -> out.writeInt(0));
    }

    public static ServerMethod channelFlowOk(boolean active) {
        return new ServerMethod(MethodId.CHANNEL_FLOW_OK, out -> out.writeBoolean(active));
    }

    /** @param cause the id of the method that failed; 0: none */
    public static ServerMethod channelClose(ReplyCode code, String text, int cause) {
        return new ServerMethod(MethodId.CHANNEL_CLOSE, out -> close(out, code, text, cause));
    }

    public static ServerMethod channelCloseOk() {
        return plain(MethodId.CHANNEL_CLOSE_OK);
    }

    /** Tells a client that publishes that its messages are not taken for now. */
    public static ServerMethod blocked(String reason) {
        return new ServerMethod(MethodId.BLOCKED, out -> Fields.writeShortString(out, reason));
    }

    public static ServerMethod unblocked() {
        return plain(MethodId.UNBLOCKED);
    }

    // ---- exchange

    public static ServerMethod exchangeDeclareOk() {
        return plain(MethodId.EXCHANGE_DECLARE_OK);
    }

    public static ServerMethod exchangeDeleteOk() {
        return plain(MethodId.EXCHANGE_DELETE_OK);
    }

    /** Returns the reply to a bind or an unbind. */
    public static ServerMethod bindOk(ClientMethod.Bind method) {
        return plain(
                method.isQueue()
                        ? method.isAdded() ? MethodId.QUEUE_BIND_OK : MethodId.QUEUE_UNBIND_OK
                        : method.isAdded() ? MethodId.EXCHANGE_BIND_OK : MethodId.EXCHANGE_UNBIND_OK);
    }

    // ---- queue

    public static ServerMethod declareOk(String queue, long messages, int consumers) {
        return new ServerMethod(MethodId.QUEUE_DECLARE_OK, out -> {
            Fields.writeShortString(out, queue);
            out.writeInt(count(messages)).writeInt(consumers);
        });
    }

    public static ServerMethod purgeOk(long messages) {
        return new ServerMethod(MethodId.QUEUE_PURGE_OK, out -> out.writeInt(count(messages)));
    }

    public static ServerMethod deleteOk(long messages) {
        return new ServerMethod(MethodId.QUEUE_DELETE_OK, out -> out.writeInt(count(messages)));
    }

    private static int count(long messages) {
        return (int) Math.min(Integer.MAX_VALUE, messages);
    }

    // ---- basic

    public static ServerMethod qosOk() {
        return plain(MethodId.QOS_OK);
    }

    public static ServerMethod consumeOk(String tag) {
        return new ServerMethod(MethodId.CONSUME_OK, out -> Fields.writeShortString(out, tag));
    }

    public static ServerMethod cancelOk(String tag) {
        return new ServerMethod(MethodId.CANCEL_OK, out -> Fields.writeShortString(out, tag));
    }

    /** Tells a client that its consumer has ended, because the queue is gone. */
    public static ServerMethod cancel(String tag) {
        return new ServerMethod(MethodId.CANCEL, out -> {
            Fields.writeShortString(out, tag);
            out.writeByte(1);
        });
    }

    public static ServerMethod returned(ReplyCode code, String exchange, String routingKey) {
        return new ServerMethod(MethodId.RETURN, out -> {
            out.writeShort(code.number());
            Fields.writeShortString(out, code.name());
            Fields.writeShortString(out, exchange);
            Fields.writeShortString(out, routingKey);
        });
    }

    public static ServerMethod deliver(
            String consumer, long tag, boolean redelivered, String exchange, String routingKey) {
        byte[] to = Fields.shortBytes(consumer);
        byte[] from = Fields.shortBytes(exchange);
        byte[] key = Fields.shortBytes(routingKey);
        return new ServerMethod(new Octets(16 + to.length + from.length + key.length)
                .number(MethodId.DELIVER, 4)
                .shortString(to)
                .number(tag, 8)
                .number(redelivered ? 1 : 0, 1)
                .shortString(from)
                .shortString(key)
                .full());
    }

    public static ServerMethod getOk(long tag, boolean redelivered, String exchange, String routingKey, long left) {
        return new ServerMethod(MethodId.GET_OK, out -> {
            out.writeLong(tag).writeBoolean(redelivered);
            Fields.writeShortString(out, exchange);
            Fields.writeShortString(out, routingKey);
            out.writeInt(count(left));
        });
    }

    public static ServerMethod getEmpty() {
        return new ServerMethod(MethodId.GET_EMPTY, out -> out.writeByte(0));
    }

    public static ServerMethod recoverOk() {
        return plain(MethodId.RECOVER_OK);
    }

    // ---- confirms

    public static ServerMethod selectOk() {
        return plain(MethodId.CONFIRM_SELECT_OK);
    }

    public static ServerMethod ack(long number, boolean multiple) {
        return new ServerMethod(MethodId.ACK, out -> out.writeLong(number).writeBoolean(multiple));
    }

    public static ServerMethod nack(long number) {
        return new ServerMethod(MethodId.NACK, out -> out.writeLong(number).writeByte(0));
    }

    // ---- transactions

    public static ServerMethod txSelectOk() {
        return plain(MethodId.TX_SELECT_OK);
    }

    public static ServerMethod txCommitOk() {
        return plain(MethodId.TX_COMMIT_OK);
    }

    public static ServerMethod txRollbackOk() {
        return plain(MethodId.TX_ROLLBACK_OK);
    }
}
