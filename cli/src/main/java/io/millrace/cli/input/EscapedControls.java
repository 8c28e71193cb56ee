package io.millrace.cli.input;

import java.io.IOException;
import java.io.InputStream;

/**
 * Hides the control characters of UTF-8 text from the CSV parser, which trims them like spaces. Each one, other than a
 * tab or a line end, becomes DEL and a printable character; {@link #restore} reverses that. Not thread safe.
 */
final class EscapedControls extends InputStream {
    private static final int ESCAPE = 0x7F;
    private static final int FLIP = 0x40;

    private final InputStream in;
    private final byte[] raw = new byte[4096];
    private final byte[] escaped = new byte[2 * raw.length];
    private int position;
    private int limit;

    EscapedControls(InputStream in) {
        this.in = in;
    }

    /** Returns a field as it was in the input. */
    static String restore(String field) {
        if (field.indexOf(ESCAPE) < 0) {
            return field;
        }
        StringBuilder text = new StringBuilder(field.length());
        boolean isEscaped = false;
        for (int at = 0; at < field.length(); at++) {
            char next = field.charAt(at);
            if (isEscaped || next != ESCAPE) {
                text.append(isEscaped ? (char) (next ^ FLIP) : next);
            }
            isEscaped = !isEscaped && next == ESCAPE;
        }
        return text.toString();
    }

    @Override
    public int read() throws IOException {
        return fill() ? escaped[position++] & 0xFF : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (!fill()) {
            return -1;
        }
        int count = Math.min(length, limit - position);
        System.arraycopy(escaped, position, target, offset, count);
        position += count;
        return count;
    }

    /** Returns false at the end of the input. */
    private boolean fill() throws IOException {
        while (position == limit) {
            int count = in.read(raw);
            if (count < 0) {
                return false;
            }
            position = 0;
            limit = 0;
            for (int at = 0; at < count; at++) {
                byte next = raw[at];
                if (isControl(next)) {
                    escaped[limit++] = ESCAPE;
                    next = (byte) (next ^ FLIP);
                }
                escaped[limit++] = next;
            }
        }
        return true;
    }

    private static boolean isControl(byte value) {
        return value == ESCAPE || (value >= 0 && value < ' ' && value != '\t' && value != '\n' && value != '\r');
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
