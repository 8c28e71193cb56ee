package io.millrace.tiered.read;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.replication.extent.BlockPendingException;
import io.millrace.replication.extent.BlockSource;
import io.millrace.replication.extent.ExtentReader.Damage;
import io.millrace.storage.StorageException;
import io.millrace.storage.index.ExtentRow;
import io.millrace.tiered.read.StoredBlocks.Content;
import io.millrace.tiered.repository.OverlappedReads;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads offloaded blocks for all shards of a broker, each by one ranged GET. Loads start in the order of their requests,
 * when {@link LoadedBlocks} has memory. There is no timer: a reader that waits repeats its request at least every second.
 * Thread safe; no method blocks.
 */
public final class RemoteReadBuffer implements BlockSource {
    /** Maximum number of loads at the same time, each of which blocks a thread. */
    public static final int THREADS = 16;

    /** A load that no reader has requested for this long does not start. */
    static final long ABANDONED_NANOS = 3 * BlockPendingException.RETRY_NANOS;

    /** Minimum time between two attempts to load a block. */
    static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Loads without a result for this long count as an outage. */
    static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final Logger LOG = LoggerFactory.getLogger(RemoteReadBuffer.class);
    private static final int READ_AHEAD_THREADS = 12;
    private static final int BACKGROUND_THREADS = THREADS / 2;
    private static final int MAX_WAITING = 4096;
    private static final long WARN_EVERY_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final StoredBlocks store;
    private final Executor threads;
    private final LongSupplier nanos;

    @GuardedBy("this")
    private final LoadedBlocks memory;

    @GuardedBy("this")
    private final Map<ExtentRow, Load> waiting = new LinkedHashMap<>();

    @GuardedBy("this")
    private final Map<ExtentRow, Load> running = new HashMap<>();

    /** Loads that have failed, until a reader requests them again. */
    @GuardedBy("this")
    private final Map<ExtentRow, Load> failed = new LinkedHashMap<>();

    /** When a load last succeeded, or began while there was no other. */
    @GuardedBy("this")
    private long progressAt;

    @GuardedBy("this")
    private long warnedAt;

    @GuardedBy("this")
    private long damagedBlocks;

    @GuardedBy("this")
    private int backgroundReads;

    /** One attempt to load a block. */
    private static final class Load {
        final CompletableFuture<Boolean> ended = new CompletableFuture<>();

        /** Why the previous attempt failed. */
        final @Nullable String failure;

        final long createdAt;
        long requestedAt;

        Load(@Nullable String failure, long now) {
            this.failure = failure;
            this.createdAt = now;
            this.requestedAt = now;
        }
    }

    /** @param threads has {@link #THREADS} threads */
    public RemoteReadBuffer(StoredBlocks store, long capacityBytes, Executor threads, LongSupplier nanos) {
        this.store = store;
        this.memory = new LoadedBlocks(capacityBytes);
        this.threads = threads;
        this.nanos = nanos;
        this.warnedAt = nanos.getAsLong() - WARN_EVERY_NANOS;
    }

    @Override
    public synchronized ByteBuffer bytes(ExtentRow block) {
        long now = nanos.getAsLong();
        Content content = memory.read(block, now);
        if (content == null) {
            throw load(block, now);
        }
        ByteBuffer bytes = content.bytes();
        if (bytes == null) {
            release(block);
            throw new StorageException(
                    StorageException.Kind.CORRUPT,
                    Objects.requireNonNull(content.damage()).reason());
        }
        return bytes;
    }

    @Override
    public synchronized @Nullable ByteBuffer loaded(ExtentRow block) {
        Content content = memory.read(block, nanos.getAsLong());
        return content == null ? null : content.bytes();
    }

    @Override
    public synchronized @Nullable BlockPendingException request(ExtentRow block) {
        long now = nanos.getAsLong();
        return memory.peek(block, now) == null ? load(block, now) : null;
    }

    @GuardedBy("this")
    private BlockPendingException load(ExtentRow block, long now) {
        Load load = running.containsKey(block) ? running.get(block) : waiting.get(block);
        if (load == null) {
            load = failed.get(block);
            if (load == null || now - load.createdAt >= ABANDONED_NANOS) {
                load = new Load(null, now);
            }
            if (!hasJustFailed(block, now) && waiting.size() < MAX_WAITING) {
                waiting.put(block, load);
            }
        }
        load.requestedAt = now;
        startWaiting(now);
        boolean isStalled = !running.isEmpty() && now - progressAt >= STALLED_NANOS;
        return new BlockPendingException(
                load.ended,
                load.failure == null && isStalled
                        ? "it has not responded for " + TimeUnit.NANOSECONDS.toSeconds(now - progressAt) + " s"
                        : load.failure,
                load.failure == null && !isStalled && !running.containsKey(block) && running.size() < THREADS);
    }

    @Override
    public synchronized void readAhead(List<ExtentRow> blocks) {
        long now = nanos.getAsLong();
        startWaiting(now);
        long spare = -1;
        for (ExtentRow block : blocks) {
            if (!waiting.isEmpty() || running.size() >= READ_AHEAD_THREADS) {
                return;
            }
            if (!running.containsKey(block) && memory.peek(block, now) == null && !hasJustFailed(block, now)) {
                spare = (spare < 0 ? memory.spareBytes(now) : spare) - memory.cost(block);
                if (spare < 0 || !memory.allocate(block, now)) {
                    return;
                }
                start(block, new Load(null, now), now);
            }
        }
    }

    @GuardedBy("this")
    private boolean hasJustFailed(ExtentRow block, long now) {
        Load next = failed.get(block);
        return next != null && now - next.createdAt < BACKOFF_NANOS;
    }

    @Override
    public synchronized void release(ExtentRow block) {
        long now = nanos.getAsLong();
        memory.release(block, now);
        startWaiting(now);
    }

    /** Returns reads for background jobs, which use memory and threads of this buffer while no load waits for them. */
    public OverlappedReads background() {
        return new OverlappedReads(this::tryStartBackground);
    }

    private synchronized boolean tryStartBackground(long bytes, Runnable read) {
        startWaiting(nanos.getAsLong());
        boolean hasThread = backgroundReads < BACKGROUND_THREADS && running.size() + backgroundReads < THREADS;
        if (!hasThread || !tryLend(bytes)) {
            return false;
        }
        backgroundReads++;
        try {
            threads.execute(() -> {
                try {
                    read.run();
                } finally {
                    endBackground(bytes);
                }
            });
            return true;
        } catch (RejectedExecutionException e) {
            endBackground(bytes); // the broker is stopping
            return false;
        }
    }

    private synchronized void endBackground(long bytes) {
        backgroundReads--;
        takeBack(bytes);
    }

    /** Lends memory to a background job until {@link #takeBack}. False: there is none to spare. */
    synchronized boolean tryLend(long bytes) {
        long now = nanos.getAsLong();
        startWaiting(now);
        return waiting.isEmpty() && memory.lend(bytes, now);
    }

    synchronized void takeBack(long bytes) {
        memory.takeBack(bytes);
        startWaiting(nanos.getAsLong());
    }

    /** Returns the memory of the blocks that are loaded or being loaded. */
    public synchronized long usedBytes() {
        return memory.usedBytes();
    }

    /** Returns the number of blocks that wait for memory or a thread. */
    public synchronized int waitingBlocks() {
        return waiting.size();
    }

    /** Returns how many loads have found a block missing or damaged. */
    public synchronized long damagedBlocks() {
        return damagedBlocks;
    }

    @GuardedBy("this")
    private void startWaiting(long now) {
        Iterator<Map.Entry<ExtentRow, Load>> queue = waiting.entrySet().iterator();
        while (queue.hasNext() && running.size() < THREADS) {
            Map.Entry<ExtentRow, Load> next = queue.next();
            if (now - next.getValue().requestedAt < ABANDONED_NANOS) {
                if (!memory.allocate(next.getKey(), now)) {
                    return;
                }
                start(next.getKey(), next.getValue(), now);
            }
            queue.remove();
        }
    }

    @GuardedBy("this")
    private void start(ExtentRow block, Load load, long now) {
        failed.remove(block);
        if (running.isEmpty()) {
            progressAt = now;
        }
        try {
            threads.execute(() -> run(block, load));
            running.put(block, load);
        } catch (RejectedExecutionException e) {
            memory.free(block); // the broker is stopping
        }
    }

    private void run(ExtentRow block, Load load) {
        try {
            succeeded(block, store.read(block));
        } catch (RuntimeException e) {
            failed(block, Objects.requireNonNullElse(e.getMessage(), e.toString()));
        }
        load.ended.complete(true);
    }

    private synchronized void succeeded(ExtentRow block, Content content) {
        long now = nanos.getAsLong();
        running.remove(block);
        memory.put(block, content, now);
        progressAt = now;
        Damage damage = content.damage();
        if (damage != null) {
            damagedBlocks++;
            if (mayWarn(now)) {
                LOG.error(
                        "An offloaded block cannot be read: {}. Run `millrace verify --deep` to list the affected records",
                        damage.reason());
            }
        }
        startWaiting(now);
    }

    private synchronized void failed(ExtentRow block, String reason) {
        long now = nanos.getAsLong();
        running.remove(block);
        memory.free(block);
        Iterator<Load> oldest = failed.values().iterator();
        while (oldest.hasNext() && (now - oldest.next().createdAt >= ABANDONED_NANOS || failed.size() >= MAX_WAITING)) {
            oldest.remove();
        }
        failed.put(block, new Load(reason, now));
        if (mayWarn(now)) {
            LOG.warn("Failed to read offloaded records; their readers wait until the object store is back: {}", reason);
        }
        startWaiting(now);
    }

    @GuardedBy("this")
    private boolean mayWarn(long now) {
        boolean isDue = now - warnedAt >= WARN_EVERY_NANOS;
        warnedAt = isDue ? now : warnedAt;
        return isDue;
    }
}
