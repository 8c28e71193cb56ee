package io.millrace.amqp.wire;

import static io.millrace.amqp.wire.FrameReader.BASIC;
import static io.millrace.amqp.wire.FrameReader.BODY;
import static io.millrace.amqp.wire.FrameReader.END;
import static io.millrace.amqp.wire.FrameReader.HEADER;
import static io.millrace.amqp.wire.FrameReader.HEARTBEAT;
import static io.millrace.amqp.wire.FrameReader.METHOD;
import static io.millrace.amqp.wire.FrameReader.OVERHEAD;
import static io.millrace.amqp.wire.FrameReader.PREFIX;

import io.netty.buffer.ByteBuf;

/** Writes frames. */
public final class FrameWriter {
    /** The bytes of a content header before its properties: class, weight and size of the body. */
    private static final int HEADER_FIELDS = 12;

    private FrameWriter() {}

    public static void method(ByteBuf out, int channel, ServerMethod method) {
        out.writeBytes(method(new Octets(OVERHEAD + method.payload().length), channel, method)
                .full());
    }

    private static Octets method(Octets out, int channel, ServerMethod method) {
        return prefix(out, METHOD, channel, method.payload().length)
                .bytes(method.payload())
                .number(END, 1);
    }

    /**
     * Writes a method with a content.
     *
     * @param maxFrame the agreed maximum size of a frame
     */
    public static void content(
            ByteBuf out, int channel, ServerMethod method, byte[] properties, byte[] body, int maxFrame) {
        int header = HEADER_FIELDS + properties.length;
        Octets first = method(new Octets(2 * OVERHEAD + method.payload().length + header), channel, method);
        prefix(first, HEADER, channel, header)
                .number(BASIC, 2)
                .number(0, 2)
                .number(body.length, 8)
                .bytes(properties)
                .number(END, 1);
        out.writeBytes(first.full());
        int most = maxFrame - OVERHEAD;
        for (int from = 0; from < body.length; from += most) {
            int length = Math.min(most, body.length - from);
            out.writeBytes(prefix(new Octets(PREFIX), BODY, channel, length).full());
            out.writeBytes(body, from, length).writeByte(END);
        }
    }

    public static void heartbeat(ByteBuf out) {
        out.writeBytes(
                prefix(new Octets(OVERHEAD), HEARTBEAT, 0, 0).number(END, 1).full());
    }

    private static Octets prefix(Octets out, int type, int channel, int length) {
        return out.number(type, 1).number(channel, 2).number(length, 4);
    }
}
