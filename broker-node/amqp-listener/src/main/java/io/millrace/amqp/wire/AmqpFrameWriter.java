package io.millrace.amqp.wire;

import static io.millrace.amqp.wire.AmqpFrameReader.BASIC;
import static io.millrace.amqp.wire.AmqpFrameReader.BODY;
import static io.millrace.amqp.wire.AmqpFrameReader.END;
import static io.millrace.amqp.wire.AmqpFrameReader.HEADER;
import static io.millrace.amqp.wire.AmqpFrameReader.HEARTBEAT;
import static io.millrace.amqp.wire.AmqpFrameReader.METHOD;
import static io.millrace.amqp.wire.AmqpFrameReader.OVERHEAD;
import static io.millrace.amqp.wire.AmqpFrameReader.PREFIX;

import io.netty.buffer.ByteBuf;

/** Writes the frames of one method, in as many steps as the socket needs. A body is never copied as a whole. */
public final class AmqpFrameWriter {
    /** The bytes of a content header before its properties: class, weight and size of the body. */
    private static final int HEADER_FIELDS = 12;

    private static final byte[] NO_BODY = {};
    private static final byte[] FRAME_END = {(byte) END};

    private final int channel;
    private final byte[] body;
    private final int maxPayload;

    /** The bytes before the next part of the body. */
    private byte[] framing;

    private int framingAt;
    private int bodyAt;

    /** Where the current body frame ends in the body. */
    private int frameEnd;

    private int remaining;

    /** @param head all bytes before the first byte of the body */
    private AmqpFrameWriter(byte[] head, int channel, byte[] body, int maxPayload) {
        this.framing = head;
        this.channel = channel;
        this.body = body;
        this.maxPayload = maxPayload;
        this.frameEnd = Math.min(maxPayload, body.length);
        int frames = (body.length + maxPayload - 1) / maxPayload;
        this.remaining = head.length + (frames == 0 ? 0 : body.length + frames * OVERHEAD - PREFIX);
    }

    private static AmqpFrameWriter of(Octets frame) {
        return new AmqpFrameWriter(frame.full(), 0, NO_BODY, 1);
    }

    /** Returns the reply to a client that asks for another protocol. */
    public static AmqpFrameWriter protocol() {
        return of(new Octets(8).bytes(new byte[] {'A', 'M', 'Q', 'P', 0, 0, 9, 1}));
    }

    public static AmqpFrameWriter heartbeat() {
        return of(prefix(new Octets(OVERHEAD), HEARTBEAT, 0, 0).number(END, 1));
    }

    public static AmqpFrameWriter method(int channel, ServerMethod method) {
        return of(method(new Octets(OVERHEAD + method.payload().length), channel, method));
    }

    private static Octets method(Octets out, int channel, ServerMethod method) {
        return prefix(out, METHOD, channel, method.payload().length)
                .bytes(method.payload())
                .number(END, 1);
    }

    /**
     * Returns a writer for a method with a content.
     *
     * @param maxFrame the agreed maximum size of a frame
     */
    public static AmqpFrameWriter content(
            int channel, ServerMethod method, byte[] properties, byte[] body, int maxFrame) {
        int header = HEADER_FIELDS + properties.length;
        int maxPayload = maxFrame - OVERHEAD;
        Octets head = new Octets(2 * OVERHEAD + method.payload().length + header + (body.length > 0 ? PREFIX : 0));
        prefix(method(head, channel, method), HEADER, channel, header)
                .number(BASIC, 2)
                .number(0, 2)
                .number(body.length, 8)
                .bytes(properties)
                .number(END, 1);
        if (body.length > 0) {
            prefix(head, BODY, channel, Math.min(maxPayload, body.length));
        }
        return new AmqpFrameWriter(head.full(), channel, body, maxPayload);
    }

    private static Octets prefix(Octets out, int type, int channel, int length) {
        return out.number(type, 1).number(channel, 2).number(length, 4);
    }

    /** Returns the number of bytes that are not written yet. */
    public int remaining() {
        return remaining;
    }

    /** Writes as many bytes as fit into the capacity of {@code out}. */
    public void writeTo(ByteBuf out) {
        int room = Math.min(out.writableBytes(), remaining);
        remaining -= room;
        while (room > 0) {
            if (framingAt < framing.length) {
                int length = Math.min(room, framing.length - framingAt);
                out.writeBytes(framing, framingAt, length);
                framingAt += length;
                room -= length;
            } else if (bodyAt < frameEnd) {
                int length = Math.min(room, frameEnd - bodyAt);
                out.writeBytes(body, bodyAt, length);
                bodyAt += length;
                room -= length;
            } else {
                endBodyFrame();
            }
        }
    }

    private void endBodyFrame() {
        int next = Math.min(maxPayload, body.length - bodyAt);
        framing = next == 0
                ? FRAME_END
                : prefix(new Octets(OVERHEAD).number(END, 1), BODY, channel, next)
                        .full();
        framingAt = 0;
        frameEnd += next;
    }
}
