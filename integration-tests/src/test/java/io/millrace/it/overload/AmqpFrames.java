package io.millrace.it.overload;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.function.Consumer;

/** Builds a sequence of AMQP 0-9-1 frames as a client sends them. Methods go to the channel that was opened last. */
final class AmqpFrames {
    static final int MAX_FRAME = 131_072;

    private final ByteBuf out = Unpooled.buffer();
    private int channel = 1;

    /** Adds the whole handshake, without heartbeats, and opens channel 1. The client need not await the replies. */
    AmqpFrames login(String user, String password) {
        greeting();
        channel = 0;
        byte[] response = ("\0" + user + "\0" + password).getBytes(UTF_8);
        method(
                10,
                11,
                fields -> text(
                        text(fields.writeInt(0), "PLAIN")
                                .writeInt(response.length)
                                .writeBytes(response),
                        "en_US"));
        method(10, 31, fields -> fields.writeShort(2_047).writeInt(MAX_FRAME).writeShort(0));
        method(10, 40, fields -> text(fields, "/").writeShort(0));
        return open(1);
    }

    AmqpFrames greeting() {
        out.writeBytes(new byte[] {'A', 'M', 'Q', 'P', 0, 0, 9, 1});
        return this;
    }

    AmqpFrames open(int number) {
        channel = number;
        return method(20, 10, fields -> fields.writeByte(0));
    }

    /** Declares a durable queue that drops its oldest messages beyond a length. */
    AmqpFrames declare(String queue, int maxLength) {
        return method(50, 10, fields -> {
            ByteBuf table =
                    text(Unpooled.buffer(), "x-max-length").writeByte('I').writeInt(maxLength);
            text(fields.writeShort(0), queue)
                    .writeByte(2)
                    .writeInt(table.readableBytes())
                    .writeBytes(table);
        });
    }

    AmqpFrames bind(String queue, String exchange, String key) {
        return method(
                50,
                20,
                fields -> text(text(text(fields.writeShort(0), queue), exchange), key)
                        .writeByte(0)
                        .writeInt(0));
    }

    AmqpFrames qos(int prefetch) {
        return method(60, 10, fields -> fields.writeInt(0).writeShort(prefetch).writeByte(0));
    }

    AmqpFrames consume(String queue) {
        return method(
                60,
                20,
                fields ->
                        text(text(fields.writeShort(0), queue), "").writeByte(0).writeInt(0));
    }

    AmqpFrames ack(long tag) {
        return method(60, 80, fields -> fields.writeLong(tag).writeByte(0));
    }

    AmqpFrames requeueAll() {
        return method(60, 120, fields -> fields.writeLong(0).writeByte(3));
    }

    AmqpFrames selectConfirms() {
        return method(85, 10, fields -> fields.writeByte(0));
    }

    AmqpFrames selectTransactions() {
        return method(90, 10, fields -> {});
    }

    AmqpFrames heartbeat() {
        out.writeByte(8).writeShort(0).writeInt(0).writeByte(0xCE);
        return this;
    }

    AmqpFrames publish(String queue, int bodyBytes) {
        return publish("", queue, bodyBytes, 0);
    }

    /** Publishes a mandatory message, whose headers have an array of this many empty tables. */
    AmqpFrames publish(String exchange, String key, int bodyBytes, int tables) {
        method(60, 40, fields -> text(text(fields.writeShort(0), exchange), key).writeByte(1));
        frame(2, header -> {
            header.writeShort(60).writeShort(0).writeLong(bodyBytes).writeShort(1 << 13);
            text(header.writeInt(7 + 5 * tables), "a").writeByte('A').writeInt(5 * tables);
            for (int i = 0; i < tables; i++) {
                header.writeByte('F').writeInt(0);
            }
        });
        for (int left = bodyBytes; left > 0; left -= MAX_FRAME - 8) {
            int length = Math.min(left, MAX_FRAME - 8);
            frame(3, body -> body.writeZero(length));
        }
        return this;
    }

    AmqpFrames repeat(int times, Consumer<AmqpFrames> step) {
        for (int i = 0; i < times; i++) {
            step.accept(this);
        }
        return this;
    }

    private AmqpFrames method(int classId, int methodId, Consumer<ByteBuf> fields) {
        frame(1, payload -> fields.accept(payload.writeShort(classId).writeShort(methodId)));
        return this;
    }

    private void frame(int type, Consumer<ByteBuf> payload) {
        int start = out.writeByte(type).writeShort(channel).writeInt(0).writerIndex();
        payload.accept(out);
        out.setInt(start - 4, out.writerIndex() - start).writeByte(0xCE);
    }

    private static ByteBuf text(ByteBuf to, String text) {
        byte[] bytes = text.getBytes(UTF_8);
        return to.writeByte(bytes.length).writeBytes(bytes);
    }

    byte[] bytes() {
        return ByteBufUtil.getBytes(out);
    }
}
