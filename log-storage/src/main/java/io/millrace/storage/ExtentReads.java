package io.millrace.storage;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Reads of many ranges of a shard log, collected so that the log can combine them. Not thread safe. */
public final class ExtentReads {
    /** A range of a file, and the index in a buffer to which it is copied. */
    public record Piece(int file, int position, int length, ByteBuffer target, int index) {
        public int end() {
            return position + length;
        }

        /** Reads this range alone. */
        public void readFrom(ExtentSource source) {
            source.read(new Extent(file, position, length), 0, target.slice(index, length));
        }
    }

    private final List<Piece> pieces = new ArrayList<>();

    /** Adds a range. The read changes neither the position nor the limit of the target. */
    @SuppressWarnings("ReferenceEquality") // Buffers with equal content are different targets.
    public void add(int file, int position, int length, ByteBuffer target, int index) {
        Piece last = pieces.isEmpty() ? null : pieces.get(pieces.size() - 1);
        if (last != null
                && last.end() == position
                && last.file() == file
                && last.target() == target
                && last.index() + last.length() == index) {
            pieces.set(
                    pieces.size() - 1, new Piece(file, last.position(), last.length() + length, target, last.index()));
        } else {
            pieces.add(new Piece(file, position, length, target, index));
        }
    }

    /**
     * Reads all ranges, without verifying them.
     *
     * @return false if a range cannot be read. Separate reads then show which one, and why
     */
    public boolean readFrom(ExtentSource source) {
        pieces.sort((a, b) -> a.file() == b.file()
                ? Integer.compare(a.position(), b.position())
                : Integer.compare(a.file(), b.file()));
        try {
            source.readAll(pieces);
            return true;
        } catch (StorageException e) {
            return false;
        }
    }
}
