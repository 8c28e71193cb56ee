package io.millrace.cli.input;

import io.millrace.text.Encoding;
import io.millrace.text.UndecodableTextException;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A file, a pipe or the standard input, as UTF-8. Not thread safe. Whatever its name, the input is decompressed if it
 * is gzip or zstd, and converted if it has another {@link Encoding}. UTF-8 is passed on unchecked, so that one invalid
 * line need not end an import. For progress, the class counts the bytes read from the file itself.
 */
public final class InputFile implements AutoCloseable {
    /** The meaning of an {@link EOFException}, which has no message. */
    public static final String TRUNCATED = "the compressed data is truncated";

    private final String name;
    private final long totalBytes;
    private final CountedStream counted;
    private final List<String> packings = new ArrayList<>();
    private final Encoding encoding;
    private final Lookahead content;

    private InputFile(String name, long totalBytes, InputStream raw, @Nullable Charset declared) throws IOException {
        this.name = name;
        this.totalBytes = totalBytes;
        this.counted = new CountedStream(raw);
        Lookahead stream = new Lookahead(counted);
        for (Packing found = stream.examine(Packing::of); found != Packing.NONE; found = stream.examine(Packing::of)) {
            packings.add(found.word());
            stream = new Lookahead(found.unpack(stream));
        }
        byte[] head = stream.examine(InputFile::head);
        this.encoding = Encoding.of(head, declared == null ? StandardCharsets.UTF_8 : declared);
        if (declared == null && !hasByteOrderMark() && hasZeroInFirstLine(head)) {
            throw UndecodableTextException.zeroBytes(name);
        }
        stream.skipHead(encoding.markBytes());
        this.content = isUtf8() ? stream : new Lookahead(decoded(stream));
    }

    /** Returns the first bytes if they include any byte order mark. No mark contains a line feed. */
    private static byte @Nullable [] head(byte[] head, boolean isAll) {
        return isAll || head.length >= Encoding.MAX_MARK_BYTES || head[head.length - 1] == '\n' ? head : null;
    }

    /** Includes the byte after the line feed, which belongs to that character in UTF-16LE. */
    private static boolean hasZeroInFirstLine(byte[] head) {
        for (int at = 0; at < head.length && (at < 2 || head[at - 2] != '\n'); at++) {
            if (head[at] == 0) {
                return true;
            }
        }
        return false;
    }

    private InputStream decoded(InputStream bytes) {
        return new RecodedStream(new InputStreamReader(bytes, encoding.charset().newDecoder()));
    }

    private boolean isUtf8() {
        return encoding.charset().equals(StandardCharsets.UTF_8);
    }

    public static InputFile open(Path path) throws IOException {
        return open(path, null);
    }

    /** @param encoding of text without a byte order mark; null: UTF-8, without a zero byte in its first line */
    public static InputFile open(Path path, @Nullable Charset encoding) throws IOException {
        if (Files.isDirectory(path)) {
            throw new UnreadableInputException("is a directory; specify the files in it instead");
        }
        long size = Files.isRegularFile(path) ? Files.size(path) : -1;
        InputStream raw = Files.newInputStream(path);
        try {
            return new InputFile(path.toString(), size, raw, encoding);
        } catch (IOException | RuntimeException e) {
            raw.close();
            throw e;
        }
    }

    /** @param name of the input in messages */
    public static InputFile of(String name, InputStream in, @Nullable Charset encoding) throws IOException {
        return new InputFile(name, -1, in, encoding);
    }

    public String name() {
        return name;
    }

    public Lookahead content() {
        return content;
    }

    /** Runs an action before each further read from the file itself, which blocks if it is an empty pipe. */
    public void beforeEachRead(Runnable action) {
        counted.beforeRead = action;
    }

    /** Returns the content as a stream that throws {@link CharacterCodingException} at bytes that are not text. */
    public InputStream checkedText() {
        return isUtf8() ? decoded(content) : content;
    }

    /**
     * Returns the error to report for a {@link CharacterCodingException}, which names no place.
     *
     * @param lines the number of lines that were read before
     */
    public UndecodableTextException undecodable(long lines) {
        return UndecodableTextException.invalid(
                name, encoding.charset(), lines == 0 ? "near its start" : "after line " + lines);
    }

    public boolean hasByteOrderMark() {
        return encoding.markBytes() > 0;
    }

    /** Returns the compression formats of the input, outermost first. */
    public List<String> packings() {
        return List.copyOf(packings);
    }

    /** Returns the encoding that the input is converted from; empty if it is not converted. */
    String encoding() {
        return isUtf8() ? "" : encoding.charset().name();
    }

    /** Returns the number of bytes read from the file so far, before decompression. */
    public long bytesRead() {
        return counted.count;
    }

    /** Returns the size of the file; -1 for a pipe. */
    public long totalBytes() {
        return totalBytes;
    }

    @Override
    public void close() throws IOException {
        content.close();
    }

    private static final class CountedStream extends FilterInputStream {
        private long count;
        private Runnable beforeRead = () -> {};

        CountedStream(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            beforeRead.run();
            int value = in.read();
            count += value < 0 ? 0 : 1;
            return value;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            beforeRead.run();
            int got = in.read(target, offset, length);
            count += Math.max(0, got);
            return got;
        }

        /** Returns 0 for unknown: the underlying stream of a named pipe would query the pipe's length, which fails. */
        @Override
        public int available() {
            return 0;
        }
    }
}
