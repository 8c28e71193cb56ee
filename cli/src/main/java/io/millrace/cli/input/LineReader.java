package io.millrace.cli.input;

import io.millrace.cli.output.Figures;
import io.millrace.output.ExportWriter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads a stream line by line without copying. Not thread safe. A line ends with {@code \n} or {@code \r\n}; the last
 * one may end with the stream. Memory is bounded: a line above the limit is read to its end, but only its number is
 * kept.
 */
public final class LineReader implements RecordReader {
    private static final int FIRST_BUFFER_BYTES = 64 << 10;
    static final byte[] FAILURE_MARK = ExportWriter.FAILURE_MARK.getBytes(StandardCharsets.UTF_8);

    private final InputStream in;
    private final byte lineEnd;
    private final boolean isJson;
    private final int maxLineBytes;
    private byte[] buffer;
    private int readable;
    private int next;
    private int start;
    private int length;
    private long lineNumber;
    private boolean tooLong;
    private boolean ended;

    private LineReader(InputStream in, char lineEnd, boolean isJson, int maxLineBytes) {
        if (maxLineBytes < 1 || maxLineBytes > Integer.MAX_VALUE - 16) {
            throw new IllegalArgumentException("maxLineBytes must be between 1 and 2^31 - 17, not " + maxLineBytes);
        }
        this.in = in;
        this.lineEnd = (byte) lineEnd;
        this.isJson = isJson;
        this.maxLineBytes = maxLineBytes;
        this.buffer = new byte[Math.min(FIRST_BUFFER_BYTES, maxLineBytes + 2)];
    }

    /** Returns a reader of unchanged lines. */
    public static LineReader ofText(InputStream in, int maxLineBytes) {
        return ofText(in, '\n', maxLineBytes);
    }

    /** @param lineEnd the character that ends a line */
    static LineReader ofText(InputStream in, char lineEnd, int maxLineBytes) {
        return new LineReader(in, lineEnd, false, maxLineBytes);
    }

    /** Returns a reader of lines with JSON. It strips surrounding whitespace, so that a line of spaces is empty. */
    static LineReader ofJson(InputStream in, char lineEnd, int maxLineBytes) {
        return new LineReader(in, lineEnd, true, maxLineBytes);
    }

    @Override
    public boolean next() throws IOException {
        tooLong = false;
        start = next;
        int scanned = next;
        byte end = lineEnd;
        while (true) {
            for (int at = scanned; at < readable; at++) {
                if (buffer[at] == end) {
                    finish(at, at + 1);
                    return true;
                }
            }
            scanned = readable;
            if (ended) {
                if (readable == start) {
                    return false;
                }
                if (isJson && Arrays.equals(buffer, start, readable, FAILURE_MARK, 0, FAILURE_MARK.length)) {
                    throw failedExport();
                }
                finish(readable, readable);
                return true;
            }
            if (readable - start >= maxLineBytes + 2) {
                skipRest();
                return true;
            }
            int before = start;
            makeRoom();
            scanned -= before - start;
            fill();
        }
    }

    static UnreadableInputException failedExport() {
        return new UnreadableInputException("the export is incomplete, because the command that wrote it has failed");
    }

    private void finish(int end, int following) {
        length = end - start;
        if (length > 0 && buffer[end - 1] == '\r') {
            length--;
        }
        next = following;
        lineNumber++;
        // Concatenated files contain the byte order mark of each file.
        if ((lineNumber == 1 || isJson) && length >= 3 && isByteOrderMark(start)) {
            start += 3;
            length -= 3;
        }
        if (isJson) {
            strip();
        }
        tooLong = length > maxLineBytes;
    }

    private void strip() {
        while (length > 0 && JsonForm.isBlank(buffer[start])) {
            start++;
            length--;
        }
        while (length > 0 && JsonForm.isBlank(buffer[start + length - 1])) {
            length--;
        }
    }

    private boolean isByteOrderMark(int at) {
        return buffer[at] == (byte) 0xEF && buffer[at + 1] == (byte) 0xBB && buffer[at + 2] == (byte) 0xBF;
    }

    /** Skips the rest of a line that is too long, without storing it. */
    private void skipRest() throws IOException {
        lineNumber++;
        tooLong = true;
        length = 0;
        while (true) {
            next = 0;
            readable = 0;
            start = 0;
            fill();
            for (int at = 0; at < readable; at++) {
                if (buffer[at] == lineEnd) {
                    next = at + 1;
                    return;
                }
            }
            if (ended) {
                next = readable;
                return;
            }
        }
    }

    private void makeRoom() {
        if (start > 0) {
            System.arraycopy(buffer, start, buffer, 0, readable - start);
            readable -= start;
            start = 0;
        }
        if (readable == buffer.length) {
            int limit = maxLineBytes + 2;
            byte[] larger = new byte[(int) Math.min(limit, buffer.length * 2L)];
            System.arraycopy(buffer, 0, larger, 0, readable);
            buffer = larger;
        }
    }

    private void fill() throws IOException {
        int count = in.read(buffer, readable, buffer.length - readable);
        if (count < 0) {
            ended = true;
        } else {
            readable += count;
        }
    }

    @Override
    public byte[] buffer() {
        return buffer;
    }

    @Override
    public int start() {
        return start;
    }

    /** Returns the length without the line end. */
    @Override
    public int length() {
        return length;
    }

    @Override
    public @Nullable String problem() {
        return tooLong ? tooLong(maxLineBytes) : null;
    }

    static String tooLong(int maxBytes) {
        return "the record is longer than " + Figures.count(maxBytes) + " bytes (--max-line-bytes)";
    }

    @Override
    public long lineNumber() {
        return lineNumber;
    }
}
