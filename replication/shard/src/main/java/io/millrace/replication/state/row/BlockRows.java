package io.millrace.replication.state.row;

import io.millrace.replication.state.Partition;
import io.millrace.storage.Extent;
import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The blocks of partitions. An <em>uploaded</em> block has a row here, and its extents are still local. An
 * <em>offloaded</em> block is an extent. Blocks never overlap, and contain whole extents; the first one may also contain
 * records that were trimmed since. Every change here also maintains the partition's {@link TiersRow}.
 *
 * <p>Rows of PARTITIONS, version 1 (formats 3): {@code 'B' handle u32, last offset u64} → base offset i64, the value of
 * an {@link ExtentRow}. With the last offset in the key, no search runs backwards over deleted rows.
 */
public final class BlockRows {
    private static final String WHAT = "blocks";
    private static final byte PREFIX = 'B';

    /** Maximum number of blocks by which one change raises a bound of the {@link TiersRow}. */
    private static final int MAX_STEPS = 16;

    private BlockRows() {}

    /** Visits the uploaded blocks that end at or above an offset, in order, until the visitor returns false. */
    public static void scan(Rows rows, int partition, long offset, Predicate<ExtentRow> visitor) {
        rows.scan(
                Family.PARTITIONS,
                key(partition, Math.max(0, offset)),
                key(partition, -1),
                (key, value) -> visitor.test(decode(partition, value)));
    }

    /** Returns the uploaded block that contains an offset, else the next one above; null if there is none. */
    public static @Nullable ExtentRow locate(Rows rows, int partition, long offset) {
        ExtentRow[] found = new ExtentRow[1];
        scan(rows, partition, offset, block -> {
            found[0] = block;
            return false;
        });
        return found[0];
    }

    /** Returns the uploaded blocks that overlap the offsets from {@code first} to {@code last}. */
    public static List<ExtentRow> overlapping(Rows rows, int partition, long first, long last) {
        List<ExtentRow> found = new ArrayList<>();
        scan(rows, partition, first, block -> block.baseOffset() <= last && found.add(block));
        return found;
    }

    /** Returns whether exactly this block has a row here. */
    public static boolean isUploaded(Rows rows, ExtentRow block) {
        return Arrays.equals(rows.get(Family.PARTITIONS, key(block.partition(), block.lastOffset())), encode(block));
    }

    /** Returns whether exactly this block is an extent. */
    public static boolean isOffloaded(Rows rows, ExtentRow block) {
        return Arrays.equals(rows.get(Family.EXTENTS, block.key()), block.value());
    }

    /** Returns the uploaded and the offloaded blocks of a partition, by offset. */
    public static List<ExtentRow> all(Rows rows, Partition partition) {
        TiersRow tiers = TiersRow.find(rows, partition.handle());
        if (tiers == null) {
            return List.of();
        }
        List<ExtentRow> all = overlapping(rows, partition.handle(), partition.logStart(), Long.MAX_VALUE);
        if (tiers.offloadedBytes() > 0) {
            all.addAll(offloaded(rows, partition));
            all.sort(Comparator.comparingLong(ExtentRow::baseOffset));
        }
        return all;
    }

    /** Returns the offloaded blocks of a partition, by offset. */
    public static List<ExtentRow> offloaded(Rows rows, Partition partition) {
        List<ExtentRow> blocks = new ArrayList<>();
        long[] missing = {TiersRow.get(rows, partition.handle()).offloadedBytes()};
        ExtentRows.scan(rows, partition.handle(), partition.logStart(), extent -> {
            if (extent.isOffloaded()) {
                blocks.add(extent);
                missing[0] -= extent.length();
            }
            return missing[0] > 0;
        });
        return blocks;
    }

    /** Returns the first readable offset from which an extent is local; the log end if none is. */
    public static long firstLocal(Rows rows, Partition partition) {
        return localFrom(rows, partition, TiersRow.get(rows, partition.handle()).localFrom(), Integer.MAX_VALUE);
    }

    /** Returns the first readable offset from which an extent is in no block; the log end if all are in blocks. */
    public static long firstNotUploaded(Rows rows, Partition partition) {
        return nextNotUploaded(rows, partition, 0);
    }

    /** As {@link #firstNotUploaded}, but not below an offset. */
    public static long nextNotUploaded(Rows rows, Partition partition, long offset) {
        long from = Math.max(offset, TiersRow.get(rows, partition.handle()).uploadedTo());
        return uploadedTo(rows, partition, from, Integer.MAX_VALUE);
    }

    private static long localFrom(Rows rows, Partition partition, long offset, int maxSteps) {
        return skip(rows, partition, offset, maxSteps, extent -> extent.isOffloaded() ? extent : null);
    }

    private static long uploadedTo(Rows rows, Partition partition, long offset, int maxSteps) {
        return skip(rows, partition, offset, maxSteps, extent -> {
            ExtentRow block = extent.isOffloaded() ? extent : locate(rows, partition.handle(), extent.baseOffset());
            return block != null && block.baseOffset() <= extent.baseOffset() ? block : null;
        });
    }

    /** Returns the offset after the blocks that follow an offset without another extent between them. */
    private static long skip(
            Rows rows,
            Partition partition,
            long offset,
            int maxSteps,
            Function<ExtentRow, @Nullable ExtentRow> blockOf) {
        long from = Math.max(offset, partition.logStart());
        for (int step = 0; step < maxSteps && from < partition.logEnd(); step++) {
            ExtentRow extent = ExtentRows.locate(rows, partition.handle(), from);
            if (extent == null) {
                return partition.logEnd();
            }
            ExtentRow block = blockOf.apply(extent);
            if (block == null) {
                break;
            }
            from = block.lastOffset() + 1;
        }
        return from;
    }

    /** Adds an uploaded block, in place of the uploaded blocks whose extents it contains. */
    public static void putUploaded(Rows rows, Partition partition, ExtentRow block, List<ExtentRow> replaced) {
        int handle = partition.handle();
        replaced.forEach(each -> delete(rows, each));
        rows.put(Family.PARTITIONS, key(handle, block.lastOffset()), encode(block));
        TiersRow tiers = TiersRow.get(rows, handle);
        long known = past(block, partition, tiers.uploadedTo());
        TiersRow.put(
                rows,
                handle,
                new TiersRow(uploadedTo(rows, partition, known, MAX_STEPS), tiers.localFrom(), tiers.offloadedBytes()));
    }

    /** Replaces extents by the block that contains them. The caller corrects the sums of the partition. */
    public static void offload(Rows rows, Partition partition, ExtentRow block, List<ExtentRow> extents) {
        int handle = partition.handle();
        delete(rows, block);
        ExtentRows.replace(rows, extents, block, -1);
        TiersRow tiers = TiersRow.get(rows, handle).plusOffloaded(block.length() - offloadedBytes(extents));
        long known = past(block, partition, tiers.localFrom());
        TiersRow.put(
                rows,
                handle,
                new TiersRow(tiers.uploadedTo(), localFrom(rows, partition, known, MAX_STEPS), tiers.offloadedBytes()));
    }

    /** Turns an offloaded block into an uploaded one, whose only extent is a copy of its bytes in the shard log. */
    public static void recall(Rows rows, ExtentRow block, Extent copy, long raftIndex) {
        int handle = block.partition();
        ExtentRows.replace(rows, List.of(block), block.at(copy.file(), copy.position()), raftIndex);
        rows.put(Family.PARTITIONS, key(handle, block.lastOffset()), encode(block));
        TiersRow tiers = TiersRow.get(rows, handle);
        TiersRow.put(
                rows,
                handle,
                new TiersRow(
                        tiers.uploadedTo(),
                        Math.min(tiers.localFrom(), block.baseOffset()),
                        tiers.offloadedBytes() - block.length()));
    }

    /** Returns a bound after a block, if it has reached that block. */
    private static long past(ExtentRow block, Partition partition, long bound) {
        return block.baseOffset() <= Math.max(bound, partition.logStart())
                ? Math.max(bound, block.lastOffset() + 1)
                : bound;
    }

    /**
     * Adds an offloaded block after all extents of a partition that has no local ones. The caller corrects the sums of
     * the partition.
     */
    public static void putOffloaded(Rows rows, ExtentRow block) {
        ExtentRows.put(rows, block, -1);
        long bytes = TiersRow.get(rows, block.partition()).offloadedBytes() + block.length();
        TiersRow.put(rows, block.partition(), new TiersRow(block.lastOffset() + 1, block.lastOffset() + 1, bytes));
    }

    /** Deletes an uploaded block, whose extents are then in no block. */
    public static void dropUploaded(Rows rows, ExtentRow block) {
        delete(rows, block);
        TiersRow.put(
                rows, block.partition(), TiersRow.get(rows, block.partition()).localAt(block.baseOffset()));
    }

    /** Notes that adjacent extents were replaced by local bytes, or by none. Blocks with their old bytes are dropped. */
    public static void replaced(Rows rows, List<ExtentRow> extents) {
        ExtentRow first = extents.get(0);
        int handle = first.partition();
        TiersRow tiers = TiersRow.find(rows, handle);
        if (tiers != null) {
            TiersRow.put(rows, handle, tiers.localAt(first.baseOffset()).plusOffloaded(-offloadedBytes(extents)));
            overlapping(
                            rows,
                            handle,
                            first.baseOffset(),
                            extents.get(extents.size() - 1).lastOffset())
                    .forEach(block -> dropUploaded(rows, block));
        }
    }

    /** Notes that the extents of a partition were dropped up to a new log start, and deletes their uploaded blocks. */
    public static void trimmed(Rows rows, Partition before, long logStart, ExtentRows.Dropped extents) {
        int handle = before.handle();
        TiersRow tiers = TiersRow.find(rows, handle);
        if (tiers != null) {
            List<ExtentRow> dead = new ArrayList<>();
            scan(rows, handle, before.logStart(), block -> block.lastOffset() < logStart && dead.add(block));
            dead.forEach(block -> delete(rows, block));
            TiersRow.put(rows, handle, tiers.plusOffloaded(-extents.offloadedBytes()));
        }
    }

    /** Deletes the rows of a partition that has no extents left. */
    public static void deleteAll(Rows rows, Partition partition) {
        if (TiersRow.find(rows, partition.handle()) != null) {
            overlapping(rows, partition.handle(), partition.logStart(), Long.MAX_VALUE)
                    .forEach(block -> delete(rows, block));
            TiersRow.delete(rows, partition.handle());
        }
    }

    private static long offloadedBytes(List<ExtentRow> extents) {
        return extents.stream()
                .filter(ExtentRow::isOffloaded)
                .mapToLong(ExtentRow::length)
                .sum();
    }

    private static void delete(Rows rows, ExtentRow block) {
        rows.delete(Family.PARTITIONS, key(block.partition(), block.lastOffset()));
    }

    private static byte[] encode(ExtentRow block) {
        byte[] extent = block.value();
        return RowBytes.bytes(
                RowBytes.value(8 + extent.length).putLong(block.baseOffset()).put(extent));
    }

    private static ExtentRow decode(int partition, byte[] value) {
        ExtentRow block = RowBytes.rest(RowBytes.open(WHAT, value), WHAT, in -> {
            byte[] key = ExtentRow.key(partition, in.getLong());
            byte[] extent = new byte[in.remaining()];
            in.get(extent);
            return ExtentRow.of(key, extent);
        });
        if (!block.isOffloaded()) {
            throw RowBytes.corrupt(WHAT);
        }
        return block;
    }

    private static byte[] key(int partition, long lastOffset) {
        return ByteBuffer.allocate(13)
                .put(PREFIX)
                .putInt(partition)
                .putLong(lastOffset)
                .array();
    }
}
