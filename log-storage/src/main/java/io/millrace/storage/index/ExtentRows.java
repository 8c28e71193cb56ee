package io.millrace.storage.index;

import io.millrace.storage.Extent;
import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import io.millrace.storage.Rows.Row;
import io.millrace.storage.SegmentMaintenance.SegmentInfo;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Operations on the EXTENTS of a shard. They also maintain the live bytes in {@link FileRows}. Pure functions over
 * {@link Rows}.
 */
public final class ExtentRows {
    private static final byte[] ABOVE_ALL = new byte[ExtentRow.KEY_BYTES + 1];

    static {
        Arrays.fill(ABOVE_ALL, (byte) -1);
    }

    private ExtentRows() {}

    /**
     * Adds an extent after all others of its partition. Its bytes are live from now on. The caller ensures that offsets
     * increase and that the maximum timestamp never decreases.
     *
     * @param raftIndex of the entry whose frame holds the bytes
     */
    public static void put(Rows rows, ExtentRow extent, long raftIndex) {
        rows.put(Family.EXTENTS, extent.key(), extent.value());
        if (!extent.isOffloaded()) {
            FileRows.append(rows, extent, raftIndex);
        }
    }

    /**
     * Updates an extent to reference a copy of its bytes, in a file that {@link FileRows#moved} has registered. It does
     * so only if the row has not changed: an extent that was deleted in the meantime stays deleted.
     *
     * @param copy all its bytes, batches and facts
     * @return whether the row was updated
     */
    public static boolean move(Rows rows, ExtentRow seen, Extent copy) {
        if (!isUnchanged(rows, seen)) {
            return false;
        }
        if (copy.length() != seen.liveBytes()) {
            throw new IllegalArgumentException(copy + " is not a copy of " + seen);
        }
        rows.put(
                Family.EXTENTS,
                seen.key(),
                seen.at(copy.file(), copy.position()).value());
        FileRows.subtract(rows, seen.file(), seen.liveBytes());
        FileRows.add(rows, copy.file(), seen.liveBytes(), -1);
        return true;
    }

    /**
     * Replaces extents with one extent, or with none. The bytes of the replaced extents are dead from then on.
     *
     * @param replaced all extents of the partition from the first to the last of them
     * @param extent overlaps no other extent, and has the running maximum of the last of them
     * @param raftIndex of the entry whose frame holds the new bytes
     */
    public static void replace(Rows rows, List<ExtentRow> replaced, @Nullable ExtentRow extent, long raftIndex) {
        replaced.forEach(each -> delete(rows, each));
        if (extent != null) {
            put(rows, extent, raftIndex);
        }
    }

    private static void delete(Rows rows, ExtentRow extent) {
        rows.delete(Family.EXTENTS, extent.key());
        if (!extent.isOffloaded()) {
            FileRows.subtract(rows, extent.file(), extent.liveBytes());
        }
    }

    /** Returns a digest of extents without their locations, which are local to a replica. */
    public static long digest(List<ExtentRow> extents) {
        long digest = extents.size();
        for (ExtentRow each : extents) {
            digest = digest * 31 + each.baseOffset();
            digest = Long.rotateLeft(digest * 0x9e37_79b9_7f4a_7c15L, 29) ^ each.lastOffset();
            digest = Long.rotateLeft(digest * 0x9e37_79b9_7f4a_7c15L, 29) ^ each.length();
            digest = Long.rotateLeft(digest * 0x9e37_79b9_7f4a_7c15L, 29)
                    ^ ((long) each.batches() << 32 | each.records());
        }
        return digest;
    }

    /** Returns the extents that overlap the offsets from {@code first} to {@code last}; at most {@code limit}. */
    public static List<ExtentRow> overlapping(Rows rows, int partition, long first, long last, int limit) {
        List<ExtentRow> found = new ArrayList<>();
        scan(rows, partition, first, row -> row.baseOffset() <= last && found.add(row) && found.size() < limit);
        return found;
    }

    /** Returns the lowest partition with an extent, above {@code previous} if that is given; null if there is none. */
    public static @Nullable Integer nextPartition(Rows rows, @Nullable Integer previous) {
        Integer[] found = new Integer[1];
        rows.scan(Family.EXTENTS, previous == null ? new byte[0] : end(previous), ABOVE_ALL, (key, value) -> {
            found[0] = ExtentRow.of(key, value).partition();
            return false;
        });
        return found[0];
    }

    /** Returns whether an extent still has this row. */
    public static boolean isUnchanged(Rows rows, ExtentRow seen) {
        byte[] now = rows.get(Family.EXTENTS, seen.key());
        return now != null && ExtentRow.of(seen.key(), now).equals(seen);
    }

    /** Returns whether an extent ends after the end of its sealed segment file. It may read every row. */
    public static boolean anyCutOff(Rows rows, List<SegmentInfo> segments) {
        Map<Integer, Long> sizes = segments.stream()
                .filter(SegmentInfo::sealed)
                .collect(Collectors.toMap(SegmentInfo::file, SegmentInfo::bytes));
        boolean[] found = new boolean[1];
        if (!sizes.isEmpty()) {
            rows.scan(Family.EXTENTS, new byte[0], ABOVE_ALL, (key, value) -> {
                ExtentRow extent = ExtentRow.of(key, value);
                found[0] = !extent.isOffloaded()
                        && (long) extent.position() + extent.liveBytes()
                                > sizes.getOrDefault(extent.file(), Long.MAX_VALUE);
                return !found[0];
            });
        }
        return found[0];
    }

    /** Returns the extent whose interval contains the offset, else the next one above; null if there is none. */
    public static @Nullable ExtentRow locate(Rows rows, int partition, long offset) {
        ExtentRow[] found = new ExtentRow[1];
        scan(rows, partition, offset, extent -> {
            found[0] = extent;
            return false;
        });
        return found[0];
    }

    /**
     * Visits the extents in order until the visitor returns false. It starts at the one that contains the offset, else
     * at the next above.
     */
    public static void scan(Rows rows, int partition, long offset, Predicate<ExtentRow> visitor) {
        long from = Math.max(0, offset);
        Row floor = rows.floor(Family.EXTENTS, ExtentRow.key(partition, 0), ExtentRow.key(partition, from));
        if (floor != null) {
            ExtentRow below = ExtentRow.of(floor);
            if (below.lastOffset() >= from) {
                if (!visitor.test(below) || below.lastOffset() == Long.MAX_VALUE) {
                    return;
                }
                from = below.lastOffset() + 1;
            }
        }
        rows.scan(
                Family.EXTENTS,
                ExtentRow.key(partition, from),
                end(partition),
                (key, value) -> visitor.test(ExtentRow.of(key, value)));
    }

    /** Returns the partition's extent with the highest offsets, or null. */
    public static @Nullable ExtentRow last(Rows rows, int partition) {
        return last(rows, partition, Long.MAX_VALUE);
    }

    /** Returns the last extent that begins at or below an offset, or null. */
    public static @Nullable ExtentRow last(Rows rows, int partition, long offset) {
        Row row = rows.floor(Family.EXTENTS, ExtentRow.key(partition, 0), ExtentRow.key(partition, offset));
        return row == null ? null : ExtentRow.of(row);
    }

    /**
     * Returns the first extent in [start, end) whose running maximum timestamp is ≥ {@code timestamp}; null if all are
     * older. An extent counts if it overlaps the interval. The result contains the first record that is not older than
     * {@code timestamp}, if there is one below {@code end}.
     *
     * <p>The running maximum never decreases, so a binary search over offsets finds the extent without a time index.
     */
    public static @Nullable ExtentRow atTime(Rows rows, int partition, long start, long end, long timestamp) {
        return first(rows, partition, start, end, extent -> extent.maxTimestamp() >= timestamp);
    }

    /**
     * Returns the last extent in [start, end) that was appended at or before a time; null if all are newer. An extent
     * counts if it overlaps the interval. An extent with an unknown append time counts as old.
     */
    public static @Nullable ExtentRow appendedBy(Rows rows, int partition, long start, long end, long millis) {
        ExtentRow first = start < end ? locate(rows, partition, start) : null;
        if (first == null || first.baseOffset() >= end || first.appendedMillis() > millis) {
            return null;
        }
        ExtentRow young = first(rows, partition, start, end, extent -> extent.appendedMillis() > millis);
        return floor(rows, first, (young == null ? end : young.baseOffset()) - 1);
    }

    /**
     * Returns the first extent that overlaps [start, end) and matches the predicate. If an extent matches, all extents
     * above it must match too.
     */
    private static @Nullable ExtentRow first(
            Rows rows, int partition, long start, long end, Predicate<ExtentRow> isYoung) {
        ExtentRow first = start < end ? locate(rows, partition, start) : null;
        if (first == null || first.baseOffset() >= end) {
            return null;
        }
        if (isYoung.test(first)) {
            return first;
        }
        ExtentRow young = floor(rows, first, end - 1);
        if (!isYoung.test(young)) {
            return null;
        }
        long old = first.lastOffset(); // every extent that begins at or below this offset is too old
        while (old + 1 < young.baseOffset()) {
            long middle = old + (young.baseOffset() - old) / 2;
            ExtentRow extent = floor(rows, first, middle);
            if (isYoung.test(extent)) {
                young = extent;
            } else {
                old = Math.max(middle, Math.min(extent.lastOffset(), young.baseOffset() - 1));
            }
        }
        return young;
    }

    /**
     * Deletes extents that end below {@code offset}, lowest first. Their bytes are dead. It deletes at most
     * {@code limit} extents, so that one apply stays short. An extent that contains the offset is kept whole.
     *
     * @param start no extent ends below it, so that the scan skips rows that were deleted before
     */
    public static Dropped dropBelow(Rows rows, int partition, long start, long offset, int limit) {
        ExtentRow first = locate(rows, partition, start);
        long lowest = first == null ? start : Math.min(start, first.baseOffset());
        return drop(rows, partition, lowest, limit, extent -> extent.lastOffset() < offset);
    }

    /** Deletes the extents of a partition, at most {@code limit} at a time. Their bytes are dead. */
    public static Dropped drop(Rows rows, int partition, int limit) {
        return drop(rows, partition, 0, limit, extent -> true);
    }

    private static Dropped drop(Rows rows, int partition, long lowest, int limit, Predicate<ExtentRow> dead) {
        if (limit <= 0) {
            throw new IllegalArgumentException("invalid limit: " + limit);
        }
        List<ExtentRow> dropped = new ArrayList<>();
        boolean[] more = new boolean[1];
        rows.scan(Family.EXTENTS, ExtentRow.key(partition, lowest), end(partition), (key, value) -> {
            ExtentRow extent = ExtentRow.of(key, value);
            if (!dead.test(extent)) {
                return false;
            }
            more[0] = dropped.size() == limit;
            return !more[0] && dropped.add(extent);
        });
        long records = 0;
        long batchBytes = 0;
        long bytes = 0;
        long offloadedBytes = 0;
        for (ExtentRow extent : dropped) {
            delete(rows, extent);
            records += extent.records();
            batchBytes += extent.length();
            bytes += extent.length() + extent.factsLength();
            offloadedBytes += extent.isOffloaded() ? extent.length() : 0;
        }
        return new Dropped(dropped.size(), records, batchBytes, bytes, offloadedBytes, !more[0]);
    }

    private static ExtentRow floor(Rows rows, ExtentRow lowest, long offset) {
        Row row = rows.floor(Family.EXTENTS, lowest.key(), ExtentRow.key(lowest.partition(), offset));
        if (row == null) {
            throw new IllegalStateException(
                    "The index has no entry for offset " + offset + "; its first entry is " + lowest);
        }
        return ExtentRow.of(row);
    }

    /**
     * Returns a key above all rows of the partition. Offsets are not negative, so no key has all bits of the offset
     * set.
     */
    private static byte[] end(int partition) {
        return ByteBuffer.allocate(ExtentRow.KEY_BYTES)
                .putInt(partition)
                .putLong(-1)
                .array();
    }

    /**
     * The result of a deletion.
     *
     * @param batchBytes bytes of the batches alone
     * @param bytes that are dead now: batches and facts
     * @param offloadedBytes the part of both that was in the object store
     * @param complete whether nothing is left to delete
     */
    public record Dropped(
            int extents, long records, long batchBytes, long bytes, long offloadedBytes, boolean complete) {}
}
