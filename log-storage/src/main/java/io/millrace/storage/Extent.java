package io.millrace.storage;

/**
 * A range of bytes in one segment file of this replica. Positions are local to a replica.
 *
 * @param file number of the segment file
 * @param position first byte in the file
 * @param length in bytes
 */
public record Extent(int file, int position, int length) {
    public Extent {
        if (file < 0 || position < 0 || length < 0) {
            throw new IllegalArgumentException("invalid extent: " + file + ":" + position + "+" + length);
        }
    }

    /** Returns a part of this extent. */
    public Extent slice(int from, int size) {
        if (from < 0 || size < 0 || from > length - size) {
            throw new IndexOutOfBoundsException("range " + from + "+" + size + " is outside " + this);
        }
        return new Extent(file, position + from, size);
    }
}
