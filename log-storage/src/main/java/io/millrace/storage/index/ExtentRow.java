package io.millrace.storage.index;

import io.millrace.storage.BlockLocation;
import io.millrace.storage.Extent;
import io.millrace.storage.PackId;
import io.millrace.storage.Rows.Row;
import io.millrace.storage.StorageException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A row of EXTENTS: the location of consecutive batches of one partition. They are in the shard log of this replica, or
 * <em>offloaded</em>: in a block of the object store. Immutable.
 *
 * <p>The bytes of the batches come first, contiguously; the facts (columns) of all of them follow. The interval from
 * base to last offset may have gaps, also at its ends: records that were compacted away, and offsets that were never
 * assigned.
 *
 * <p>Layout, version 1. Key: partition u32, base offset u64, big endian. Value: version byte 1, then varints (see
 * {@link RowBytes}): file, position, length, facts length, last offset − base offset, batches, records, maximum
 * timestamp (zigzag). Version 2 adds the time of the append, which rows of version 1 do not have.
 *
 * <p>Version 3 (formats 3) is used only for a block: repository, backup, random bits, position, level, length, last
 * offset − base offset, batches, records, maximum timestamp (zigzag), time of the append (zigzag).
 *
 * <p>Versions 4 and 5 (formats 4) are versions 2 and 3, followed by the number of steps of {@link AppendTimes} and the steps.
 *
 * @param partition handle of the partition, an unsigned 32-bit number
 * @param baseOffset of the first batch
 * @param lastOffset last offset of the last batch, ≥ base offset
 * @param file number of the segment file; -1 for a block
 * @param position first byte of the first batch in the file
 * @param length bytes of the batches
 * @param factsLength bytes of the facts after them; 0: none
 * @param batches number of record batches
 * @param records number of records in the batches; may be 0
 * @param maxTimestamp running maximum in milliseconds, over all records of the partition up to and including these,
 *     so that it never decreases from row to row
 * @param appendedMillis time of the last append by the clock of the shard, in milliseconds since the epoch; never
 *     decreases from row to row; {@link #UNKNOWN} if a version without this field wrote the row
 * @param block null: the batches are in the shard log
 * @param earlier the appends before the last one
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
        long appendedMillis,
        @Nullable BlockLocation block,
        AppendTimes earlier) {
    public static final long UNKNOWN = -1;

    static final int KEY_BYTES = Integer.BYTES + Long.BYTES;
    private static final int VERSION = 2;
    private static final int BLOCK_VERSION = 3;
    private static final int TIMES_VERSION = 4;
    private static final int BLOCK_TIMES_VERSION = 5;
    private static final int NO_FILE = -1;

    public ExtentRow {
        if (baseOffset < 0
                || lastOffset < baseOffset
                || (block == null ? file < 0 : file != NO_FILE || position != 0 || factsLength != 0)
                || position < 0
                || length <= 0
                || factsLength < 0
                || (long) position + length + factsLength > Integer.MAX_VALUE
                || batches <= 0
                || records < 0
                || appendedMillis < (earlier.isEmpty() ? UNKNOWN : 0)) {
            throw new IllegalArgumentException("Invalid extent of partition " + Integer.toUnsignedString(partition)
                    + ": offsets " + baseOffset + ".." + lastOffset + " at " + file + ":" + position + "+" + length
                    + "+"
                    + factsLength + ", " + batches + " batches, " + records + " records");
        }
    }

    /** Creates a row of batches in the shard log. */
    public ExtentRow(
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
        this(
                partition,
                baseOffset,
                lastOffset,
                file,
                position,
                length,
                factsLength,
                batches,
                records,
                maxTimestamp,
                appendedMillis,
                null,
                AppendTimes.NONE);
    }

    /** Returns a row of batches in the object store. */
    public static ExtentRow ofBlock(
            int partition,
            long baseOffset,
            long lastOffset,
            BlockLocation location,
            int length,
            int batches,
            int records,
            long maxTimestamp,
            long appendedMillis) {
        return new ExtentRow(
                partition,
                baseOffset,
                lastOffset,
                NO_FILE,
                0,
                length,
                0,
                batches,
                records,
                maxTimestamp,
                appendedMillis,
                location,
                AppendTimes.NONE);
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

    /** Returns whether the row references the object store. */
    public boolean isOffloaded() {
        return block != null;
    }

    /** Returns the location of the batches in the object store. The row must be offloaded. */
    public BlockLocation location() {
        if (block == null) {
            throw new IllegalStateException("the extent is not in the object store: " + this);
        }
        return block;
    }

    /** Returns the location of the batches in the shard log. The row must not be offloaded. */
    public Extent extent() {
        if (block != null) {
            throw new IllegalStateException("the extent is not in the shard log: " + this);
        }
        return new Extent(file, position, length);
    }

    /** Returns the bytes of the file that this row keeps live. */
    public int liveBytes() {
        return block == null ? length + factsLength : 0;
    }

    /** Returns a row for the same batches and facts at another location, which is in the shard log. */
    public ExtentRow at(int newFile, int newPosition) {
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
                appendedMillis,
                null,
                earlier);
    }

    public ExtentRow with(AppendTimes times) {
        return new ExtentRow(
                partition,
                baseOffset,
                lastOffset,
                file,
                position,
                length,
                factsLength,
                batches,
                records,
                maxTimestamp,
                appendedMillis,
                block,
                times);
    }

    /** Returns the appends of the records, newest first. */
    public List<AppendTimes.Append> appends() {
        return earlier.appends(baseOffset, new AppendTimes.Append(lastOffset, appendedMillis));
    }

    /** Returns when the record at an offset was appended. An offset outside the extent counts as its nearest one. */
    public long appendedMillisAt(long offset) {
        long millis = appendedMillis;
        for (AppendTimes.Append append : appends()) {
            if (append.lastOffset() >= offset) {
                millis = append.millis();
            }
        }
        return millis;
    }

    public byte[] key() {
        return key(partition, baseOffset);
    }

    public byte[] value() {
        if (block != null) {
            return earlier.endRow(new RowBytes(earlier.isEmpty() ? BLOCK_VERSION : BLOCK_TIMES_VERSION, 56)
                    .unsigned(block.pack().repository())
                    .unsigned(block.pack().backup())
                    .unsigned(block.pack().random())
                    .unsigned(block.position())
                    .unsigned(block.level())
                    .unsigned(length)
                    .unsigned(lastOffset - baseOffset)
                    .unsigned(batches)
                    .unsigned(records)
                    .signed(maxTimestamp)
                    .signed(appendedMillis));
        }
        boolean hasTime = appendedMillis != UNKNOWN;
        RowBytes out = new RowBytes(!earlier.isEmpty() ? TIMES_VERSION : hasTime ? VERSION : 1, 40)
                .unsigned(file)
                .unsigned(position)
                .unsigned(length)
                .unsigned(factsLength)
                .unsigned(lastOffset - baseOffset)
                .unsigned(batches)
                .unsigned(records)
                .signed(maxTimestamp);
        return earlier.endRow(hasTime ? out.unsigned(appendedMillis) : out);
    }

    /** Decodes a row. Throws CORRUPT if the bytes are not a valid row, NEWER_FORMAT if the version is unknown. */
    public static ExtentRow of(byte[] key, byte[] value) {
        RowBytes.Reader in = new RowBytes.Reader("extents", value, BLOCK_TIMES_VERSION);
        if (key.length != KEY_BYTES) {
            throw new StorageException(StorageException.Kind.CORRUPT, "Invalid extent key of " + key.length + " bytes");
        }
        ByteBuffer keyBytes = ByteBuffer.wrap(key);
        int partition = keyBytes.getInt();
        long baseOffset = keyBytes.getLong();
        BlockLocation block = in.version() == BLOCK_VERSION || in.version() == BLOCK_TIMES_VERSION
                ? new BlockLocation(new PackId(in.size(), in.count(), in.unsigned()), in.size(), in.size())
                : null;
        int file = block == null ? in.size() : NO_FILE;
        int position = block == null ? in.size() : 0;
        int length = in.size();
        int factsLength = block == null ? in.size() : 0;
        long span = in.count();
        int batches = in.size();
        int records = in.size();
        long maxTimestamp = in.signed();
        long appendedMillis = in.version() == 1 ? UNKNOWN : block == null ? in.count() : in.signed();
        AppendTimes earlier = in.version() >= TIMES_VERSION ? AppendTimes.read(in) : AppendTimes.NONE;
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
                    appendedMillis,
                    block,
                    earlier);
        } catch (IllegalArgumentException e) {
            throw new StorageException(StorageException.Kind.CORRUPT, "Invalid extent row in the index", e);
        }
    }

    static ExtentRow of(Row row) {
        return of(row.key(), row.value());
    }

    public static byte[] key(int partition, long offset) {
        return ByteBuffer.allocate(KEY_BYTES).putInt(partition).putLong(offset).array();
    }
}
