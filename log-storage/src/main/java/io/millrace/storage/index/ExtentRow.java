package io.millrace.storage.index;

import io.millrace.storage.Extent;
import io.millrace.storage.Rows.Row;
import io.millrace.storage.StorageException;
import java.nio.ByteBuffer;

/**
 * A row of EXTENTS: the location of consecutive batches of one partition in the shard log of this replica. Immutable.
 *
 * <p>The bytes of the batches come first, contiguously; the facts (columns) of all of them follow. The interval from
 * base to last offset may have gaps, also at its ends: records that were compacted away, and offsets that were never
 * assigned.
 *
 * <p>Layout, version 1. Key: partition u32, base offset u64, big endian. Value: version byte 1, then varints (see
 * {@link RowBytes}): file, position, length, facts length, last offset − base offset, batches, records, maximum
 * timestamp (zigzag). Version 2 adds the time of the append, which rows of version 1 do not have.
 *
 * @param partition handle of the partition, an unsigned 32-bit number
 * @param baseOffset of the first batch
 * @param lastOffset last offset of the last batch, ≥ base offset
 * @param file number of the segment file
 * @param position first byte of the first batch in the file
 * @param length bytes of the batches
 * @param factsLength bytes of the facts after them; 0: none
 * @param batches number of record batches
 * @param records number of records in the batches; may be 0
 * @param maxTimestamp running maximum in milliseconds, over all records of the partition up to and including these,
 *     so that it never decreases from row to row
 * @param appendedMillis time of the append by the clock of the shard, in milliseconds since the epoch; never
 *     decreases from row to row; {@link #UNKNOWN} if a version without this field wrote the row
 */
public record ExtentRow(
        int partition,
        long baseOffset,
        long lastOffset,
        int file,
        int position,
        int length,
        int factsLength,
        int batches,
        int records,
        long maxTimestamp,
        long appendedMillis) {
    public static final long UNKNOWN = -1;

    static final int KEY_BYTES = Integer.BYTES + Long.BYTES;
    private static final int VERSION = 2;

    public ExtentRow {
        if (baseOffset < 0
                || lastOffset < baseOffset
                || file < 0
                || position < 0
                || length <= 0
                || factsLength < 0
                || (long) position + length + factsLength > Integer.MAX_VALUE
                || batches <= 0
                || records < 0
                || appendedMillis < UNKNOWN) {
            throw new IllegalArgumentException("Invalid extent of partition " + Integer.toUnsignedString(partition)
                    + ": offsets " + baseOffset + ".." + lastOffset + " at " + file + ":" + position + "+" + length
                    + "+"
                    + factsLength + ", " + batches + " batches, " + records + " records");
        }
    }

    /** Returns a row of one batch with an unknown append time. */
    public static ExtentRow ofBatch(
            int partition,
            long baseOffset,
            long lastOffset,
            Extent batch,
            int factsLength,
            int records,
            long maxTimestamp) {
        return new ExtentRow(
                partition,
                baseOffset,
                lastOffset,
                batch.file(),
                batch.position(),
                batch.length(),
                factsLength,
                1,
                records,
                maxTimestamp,
                UNKNOWN);
    }

    /** Returns the location of the batches. */
    public Extent extent() {
        return new Extent(file, position, length);
    }

    /** Returns the bytes of the file that this row keeps live. */
    public int liveBytes() {
        return length + factsLength;
    }

    /** Returns a row for the same batches and facts at another location. */
    ExtentRow at(int newFile, int newPosition) {
        return new ExtentRow(
                partition,
                baseOffset,
                lastOffset,
                newFile,
                newPosition,
                length,
                factsLength,
                batches,
                records,
                maxTimestamp,
                appendedMillis);
    }

    public byte[] key() {
        return key(partition, baseOffset);
    }

    public byte[] value() {
        boolean hasTime = appendedMillis != UNKNOWN;
        RowBytes out = new RowBytes(hasTime ? VERSION : 1, 40)
                .unsigned(file)
                .unsigned(position)
                .unsigned(length)
                .unsigned(factsLength)
                .unsigned(lastOffset - baseOffset)
                .unsigned(batches)
                .unsigned(records)
                .signed(maxTimestamp);
        return (hasTime ? out.unsigned(appendedMillis) : out).toArray();
    }

    /** Decodes a row. Throws CORRUPT if the bytes are not a valid row, NEWER_FORMAT if the version is unknown. */
    public static ExtentRow of(byte[] key, byte[] value) {
        RowBytes.Reader in = new RowBytes.Reader("extents", value, VERSION);
        if (key.length != KEY_BYTES) {
            throw new StorageException(StorageException.Kind.CORRUPT, "Invalid extent key of " + key.length + " bytes");
        }
        ByteBuffer keyBytes = ByteBuffer.wrap(key);
        int partition = keyBytes.getInt();
        long baseOffset = keyBytes.getLong();
        int file = in.size();
        int position = in.size();
        int length = in.size();
        int factsLength = in.size();
        long span = in.count();
        int batches = in.size();
        int records = in.size();
        long maxTimestamp = in.signed();
        long appendedMillis = in.version() == 1 ? UNKNOWN : in.count();
        in.end();
        try {
            return new ExtentRow(
                    partition,
                    baseOffset,
                    baseOffset + span,
                    file,
                    position,
                    length,
                    factsLength,
                    batches,
                    records,
                    maxTimestamp,
                    appendedMillis);
        } catch (IllegalArgumentException e) {
            throw new StorageException(StorageException.Kind.CORRUPT, "Invalid extent row in the index", e);
        }
    }

    static ExtentRow of(Row row) {
        return of(row.key(), row.value());
    }

    static byte[] key(int partition, long offset) {
        return ByteBuffer.allocate(KEY_BYTES).putInt(partition).putLong(offset).array();
    }
}
