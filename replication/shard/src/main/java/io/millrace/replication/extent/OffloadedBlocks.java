package io.millrace.replication.extent;

import io.millrace.error.FaultException;
import io.millrace.storage.Rows;
import io.millrace.storage.StorageException;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A shard's access to the bytes of its offloaded rows. Thread safe; only {@link #awaiting} and {@link #retrying} block. */
public final class OffloadedBlocks {
    private static final int READ_AHEAD_BYTES = 16 << 20;
    private static final int READ_AHEAD_BLOCKS = 64;

    /** Each waits for up to a second. */
    private static final int OUTAGE_RETRIES = 8;

    private final LongSupplier nanoTime;
    private volatile Supplier<BlockSource> source = () -> BlockSource.NONE;

    /** Whether the last call of {@link #retrying} has failed. */
    private volatile boolean hasFailed;

    public OffloadedBlocks(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    public void readFrom(Supplier<BlockSource> current) {
        source = current;
    }

    public BlockSource source() {
        return source.get();
    }

    /** Whether the broker has an object store. */
    @SuppressWarnings("ReferenceEquality") // NONE is a marker
    public boolean isEnabled() {
        return source() != BlockSource.NONE;
    }

    /**
     * Returns the bytes of a block. Those of a missing block fail as the bytes of a damaged file do.
     *
     * @throws BlockPendingException if the block is not in memory
     */
    public ExtentReader.Bytes bytes(ExtentRow block) {
        try {
            return ExtentReader.Bytes.of(source().bytes(block));
        } catch (StorageException e) {
            return (offset, target) -> {
                throw e;
            };
        }
    }

    /** Returns the bytes of a block if they are in memory; else null. */
    public ExtentReader.@Nullable Bytes loaded(ExtentRow block) {
        ByteBuffer bytes = source().loaded(block);
        return bytes == null ? null : ExtentReader.Bytes.of(bytes);
    }

    /** Begins to load the blocks that a sequential reader needs from an offset on. */
    public void readAhead(Rows rows, int partition, long offset) {
        List<ExtentRow> next = new ArrayList<>();
        long[] bytes = new long[1];
        ExtentRows.scan(rows, partition, offset, row -> {
            bytes[0] += row.length();
            return row.isOffloaded() && next.add(row) && bytes[0] < READ_AHEAD_BYTES && next.size() < READ_AHEAD_BLOCKS;
        });
        source().readAhead(next);
    }

    /**
     * Calls a read, and repeats it when the block that it lacked is loaded. Throws the fault of the read after the
     * timeout, and at once during an outage.
     */
    public <T> T awaiting(Duration timeout, Supplier<T> read) {
        return awaiting(timeout, 0, read);
    }

    /**
     * As {@link #awaiting}, for a long job that one failed load must not end. Only the first job that meets an outage
     * waits for it, so that jobs with local records are not delayed again and again.
     */
    public <T> T retrying(Duration timeout, Supplier<T> read) {
        int retries = hasFailed ? 0 : OUTAGE_RETRIES;
        try {
            T result = awaiting(timeout, retries, read);
            hasFailed = false;
            return result;
        } catch (FaultException e) {
            hasFailed = true;
            throw e;
        }
    }

    private <T> T awaiting(Duration timeout, int outageRetries, Supplier<T> read) {
        long deadline = nanoTime.getAsLong() + timeout.toNanos();
        int outages = 0;
        while (true) {
            try {
                return read.get();
            } catch (FaultException e) {
                BlockPendingException pending = BlockPendingException.of(e);
                if (pending == null
                        || (pending.isOutage() && ++outages > outageRetries)
                        || nanoTime.getAsLong() - deadline >= 0
                        || !await(pending)) {
                    throw e;
                }
            }
        }
    }

    private static boolean await(BlockPendingException pending) {
        try {
            pending.retry().get();
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (ExecutionException e) {
            return false;
        }
    }
}
