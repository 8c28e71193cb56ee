package io.millrace.amqp.wire;

import io.millrace.fields.Fields;

/**
 * Fills an array of known length with big-endian fields. It serves the frames of each delivery: Netty's buffers check
 * their state for each field, which costs more than the rest of a small message.
 */
final class Octets {
    private final byte[] bytes;
    private int filled;

    Octets(int length) {
        bytes = new byte[length];
    }

    /** Adds the lowest {@code width} bytes of a number. */
    Octets number(long value, int width) {
        for (int shift = Byte.SIZE * (width - 1); shift >= 0; shift -= Byte.SIZE) {
            bytes[filled++] = (byte) (value >>> shift);
        }
        return this;
    }

    Octets bytes(byte[] more) {
        System.arraycopy(more, 0, bytes, filled, more.length);
        filled += more.length;
        return this;
    }

    /** @param text as {@link Fields#shortBytes} returns it */
    Octets shortString(byte[] text) {
        return number(text.length, 1).bytes(text);
    }

    byte[] full() {
        if (filled != bytes.length) {
            throw new IllegalStateException(
                    "incomplete AMQP frame: only " + filled + " of " + bytes.length + " bytes were written");
        }
        return bytes;
    }
}
