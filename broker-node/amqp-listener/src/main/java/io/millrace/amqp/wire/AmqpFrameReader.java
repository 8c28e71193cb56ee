package io.millrace.amqp.wire;

import io.millrace.fields.Fields;
import io.millrace.fields.MalformedFieldException;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/** Reads the protocol header and the frames of one connection from its received bytes. */
public final class AmqpFrameReader {
    /** The bytes of a frame around its payload: type, channel, size and end. */
    public static final int OVERHEAD = 8;

    /** Some clients do not count the {@link #OVERHEAD} in a frame's maximum size. */
    private static final int TOLERANCE = OVERHEAD;

    private static final int PROTOCOL_HEADER = 8;
    static final int PREFIX = 7;
    static final int METHOD = 1;
    static final int HEADER = 2;
    static final int BODY = 3;
    static final int HEARTBEAT = 8;
    static final int END = 0xCE;
    static final int BASIC = 60;

    /** A method stays in memory while it runs. The arguments of exchanges and bindings may take half of this size. */
    private static final int MAX_METHOD_BYTES = 32 << 10;

    private int maxFrame;

    /** The bytes that are missing of the current body frame; -1: the next bytes begin a frame. */
    private int bodyLeft = -1;

    private int bodyChannel;

    /** @param maxFrame the maximum size of a frame until {@link #limit} sets the agreed one */
    public AmqpFrameReader(int maxFrame) {
        this.maxFrame = maxFrame;
    }

    public void limit(int agreed) {
        maxFrame = agreed;
    }

    /**
     * Reads the 8 bytes that a client sends first.
     *
     * @return whether they ask for AMQP 0-9-1; null: they are not complete
     */
    public @Nullable Boolean protocol(ByteBuf in) {
        if (in.readableBytes() < PROTOCOL_HEADER) {
            return null;
        }
        boolean isAmqp = in.readByte() == 'A' && in.readByte() == 'M' && in.readByte() == 'Q' && in.readByte() == 'P';
        int version = isAmqp ? in.readInt() : 0;
        // Some old clients send 1 1 0 9 and speak 0-9-1.
        return version == 0x00000901 || version == 0x01010009;
    }

    /**
     * Reads the next frame; null: it is not complete. A body frame is returned in parts, as its bytes arrive.
     *
     * @throws AmqpException if it is damaged or too large: the connection cannot be read further
     */
    public @Nullable AmqpFrame next(ByteBuf in) {
        if (bodyLeft >= 0) {
            return bodyPart(in);
        }
        if (in.readableBytes() < PREFIX) {
            return null;
        }
        int start = in.readerIndex();
        int first = in.getInt(start);
        int type = first >>> 24;
        int channel = (first >>> 8) & 0xFFFF;
        long size = in.getUnsignedInt(start + 3);
        if (size + OVERHEAD > (long) maxFrame + TOLERANCE) {
            throw new AmqpException(
                    ReplyCode.FRAME_ERROR,
                    "frame size " + (size + OVERHEAD) + " exceeds the negotiated maximum of " + maxFrame);
        }
        if (type == BODY) {
            in.skipBytes(PREFIX);
            bodyChannel = channel;
            bodyLeft = (int) size;
            return bodyPart(in);
        }
        if (type == METHOD && size > MAX_METHOD_BYTES) {
            throw new AmqpException(
                    ReplyCode.FRAME_ERROR, "method frame size " + size + " exceeds the maximum of " + MAX_METHOD_BYTES);
        }
        if (in.readableBytes() < size + OVERHEAD) {
            return null;
        }
        int end = start + PREFIX + (int) size;
        checkEnd(in.getUnsignedByte(end));
        // The payload is read in place: a slice would cost as much as an ack's fields.
        int received = in.writerIndex();
        try {
            return frame(type, channel, in.setIndex(start + PREFIX, end));
        } catch (MalformedFieldException e) {
            throw AmqpException.syntaxError(e);
        } finally {
            in.setIndex(end + 1, received);
        }
    }

    /** Returns the size of the frame for which {@link #next} has returned null; 0: unknown, or it is a body frame. */
    public int incompleteFrameBytes(ByteBuf in) {
        return bodyLeft >= 0 || in.readableBytes() < PREFIX ? 0 : in.getInt(in.readerIndex() + 3) + OVERHEAD;
    }

    /** The last byte is held back until the frame's end is checked, so a damaged frame completes no message. */
    private @Nullable AmqpFrame bodyPart(ByteBuf in) {
        if (in.readableBytes() > bodyLeft) {
            ByteBuf last = in.readSlice(bodyLeft);
            bodyLeft = -1;
            checkEnd(in.readUnsignedByte());
            return new AmqpFrame.OfBody(bodyChannel, last);
        }
        int length = Math.min(in.readableBytes(), bodyLeft - 1);
        if (length <= 0) {
            return null;
        }
        bodyLeft -= length;
        return new AmqpFrame.OfBody(bodyChannel, in.readSlice(length));
    }

    private static void checkEnd(int octet) {
        if (octet != END) {
            throw new AmqpException(ReplyCode.FRAME_ERROR, "invalid frame end marker; expected octet 206");
        }
    }

    private static AmqpFrame frame(int type, int channel, ByteBuf payload) {
        return switch (type) {
            case METHOD -> {
                int id = (int) Fields.longInt(payload);
                yield new AmqpFrame.OfMethod(channel, id, MethodReader.read(id, payload));
            }
            case HEADER -> header(channel, payload);
            case HEARTBEAT -> new AmqpFrame.OfHeartbeat(channel);
            default -> throw new AmqpException(ReplyCode.FRAME_ERROR, "unknown frame type " + type);
        };
    }

    private static AmqpFrame header(int channel, ByteBuf payload) {
        int classId = Fields.shortInt(payload);
        Fields.shortInt(payload); // weight, which has no meaning
        if (classId != BASIC) {
            throw new AmqpException(
                    ReplyCode.UNEXPECTED_FRAME, "content header has the unsupported class id " + classId);
        }
        long bodySize = Fields.longLong(payload);
        Fields.require(payload, Short.BYTES); // the flags of the properties
        return new AmqpFrame.OfHeader(channel, bodySize, rest(payload));
    }

    private static byte[] rest(ByteBuf payload) {
        byte[] bytes = new byte[payload.readableBytes()];
        payload.readBytes(bytes);
        return bytes;
    }
}
