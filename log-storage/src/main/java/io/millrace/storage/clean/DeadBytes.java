package io.millrace.storage.clean;

import io.millrace.storage.Family;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.Rows;
import io.millrace.storage.SegmentMaintenance;
import io.millrace.storage.SegmentMaintenance.LastFiles;
import io.millrace.storage.SegmentMaintenance.SegmentInfo;
import io.millrace.storage.ShardLog;
import io.millrace.storage.StorageException;
import io.millrace.storage.index.FileRow;
import io.millrace.storage.index.FileRows;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * An order to remove all dead bytes from the disk, because records were erased. The order applies even to files that
 * have only a few dead bytes. The index stores it, so that it survives a restart. A later order includes all earlier
 * ones. {@link Rewriter} moves the live bytes out of the affected files, and {@link DeadFileCleaner} deletes the files.
 *
 * <p>The order affects all files with a dead byte that existed when it was given, not only those of the erased records.
 * Moves, compactions and failed writes may have left copies of the records in any of them.
 *
 * <p>Row of META, version 1: {@code log.erasure} → raft index i64, last file u32, last file of moved extents u32. The
 * row is local to a replica.
 *
 * <p>{@link #order} is called within an apply; any thread may call the other methods.
 */
public final class DeadBytes {
    private static final byte[] KEY = "log.erasure".getBytes(StandardCharsets.US_ASCII);
    private static final byte VERSION = 1;
    private static final int SIZE = 1 + 8 + 4 + 4;

    private final SegmentMaintenance log;
    private final PartitionIndex index;
    private final AtomicLong orders = new AtomicLong();
    private volatile @Nullable Order order;
    private volatile long carriedOut = -1;

    /** Payload bytes per sealed file, which do not change; -1: unknown. Used by one pass at a time. */
    private final Map<Integer, Long> written = new HashMap<>();

    private record Order(long raftIndex, LastFiles files) {
        boolean concerns(int file) {
            return file <= (ShardLog.isMoved(file) ? files.moved() : files.ordinary());
        }
    }

    public DeadBytes(SegmentMaintenance log, PartitionIndex index) {
        this.log = log;
        this.index = index;
        try (PartitionIndex.View view = index.view()) {
            byte[] value = view.get(Family.META, KEY);
            this.order = value == null ? null : decode(value);
        }
        look(); // usually the order was completed long ago
    }

    /**
     * Gives an order at an entry: all bytes that are dead at that entry must be removed. The log starts a new file, so
     * that the active one can be removed too.
     */
    public void order(Rows rows, long raftIndex) {
        orders.incrementAndGet();
        Order given = new Order(raftIndex, log.endFile());
        rows.put(Family.META, KEY, encode(given));
        order = given;
    }

    /**
     * Returns the entry up to which no dead bytes remain. -1: no order was completed since the start of this process.
     */
    public long carriedOut() {
        return carriedOut;
    }

    /** Returns the entry of the last order; -1: there has been none. */
    public long ordered() {
        Order given = order;
        return given == null ? -1 : given.raftIndex();
    }

    /** Returns the number of orders since the start of this process. */
    long orders() {
        return orders.get();
    }

    /** Returns whether there is an order that is not completed. */
    public boolean isPending() {
        Order given = order;
        return given != null && given.raftIndex() > carriedOut;
    }

    /** Returns whether a file must be removed, even if most of its bytes are live. */
    boolean mustGo(SegmentInfo segment, FileRow row) {
        Order given = order;
        return given != null
                && given.raftIndex() > carriedOut
                && given.concerns(segment.file())
                && hasDead(segment, row);
    }

    private boolean hasDead(SegmentInfo segment, @Nullable FileRow row) {
        if (row == null || !segment.sealed()) {
            return true;
        }
        return row.liveBytes() != (ShardLog.isMoved(row.file()) ? row.movedBytes() : written(row.file()));
    }

    /** Returns -1 if the footer cannot be read, so that such a file is removed as well. */
    private synchronized long written(int file) {
        Long known = written.get(file);
        if (known != null) {
            return known;
        }
        try {
            long bytes = log.payloadBytes(file);
            written.put(file, bytes);
            return bytes;
        } catch (StorageException e) {
            if (e.kind() == StorageException.Kind.CLOSED) {
                throw e;
            }
            return -1;
        }
    }

    /** Checks whether the order is completed. Called after files were deleted. */
    public void look() {
        Order given = order;
        if (given == null || given.raftIndex() <= carriedOut) {
            return;
        }
        List<SegmentInfo> segments = log.segments();
        Map<Integer, FileRow> rows = new HashMap<>();
        try (PartitionIndex.View view = index.view()) {
            FileRows.all(view).forEach(row -> rows.put(row.file(), row));
        }
        boolean isClean = segments.stream()
                .noneMatch(segment -> given.concerns(segment.file()) && hasDead(segment, rows.get(segment.file())));
        if (isClean && !log.isDeleting()) {
            carriedOut = given.raftIndex();
            synchronized (this) {
                written.clear();
            }
        }
    }

    private static byte[] encode(Order order) {
        return ByteBuffer.allocate(SIZE)
                .put(VERSION)
                .putLong(order.raftIndex())
                .putInt(order.files().ordinary())
                .putInt(order.files().moved())
                .array();
    }

    private static Order decode(byte[] value) {
        if (value.length > 0 && value[0] > VERSION) {
            throw new StorageException(
                    StorageException.Kind.NEWER_FORMAT,
                    "The erasure request in the index has unsupported version " + value[0]);
        }
        if (value.length != SIZE || value[0] != VERSION) {
            throw new StorageException(StorageException.Kind.CORRUPT, "The erasure request in the index is corrupt");
        }
        ByteBuffer in = ByteBuffer.wrap(value, 1, SIZE - 1);
        return new Order(in.getLong(), new LastFiles(in.getInt(), in.getInt()));
    }
}
