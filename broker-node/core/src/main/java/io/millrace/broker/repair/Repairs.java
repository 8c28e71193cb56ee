package io.millrace.broker.repair;

import io.millrace.error.FaultException;
import io.millrace.replication.extent.DamagedExtent;
import io.millrace.replication.extent.StoredExtents;
import io.millrace.replication.shard.Shard;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs damaged extents with the bytes of other replicas. Its own thread repairs damage as soon as it is detected,
 * and periodically retries repairs that failed. A read that finds damage first tries to repair it itself. An
 * extent that no replica provides is read from the local disk again, because a read error may be transient. Thread safe.
 */
public final class Repairs implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Repairs.class);

    /** Maximum number of extents in one new file, and the size from which on no extent is added to it. */
    private static final int EXTENTS_AT_ONCE = 2_000;

    private static final long BYTES_AT_ONCE = 16 << 20;

    private static final long FETCH_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Maximum time that a read waits for a repair. */
    private static final long READ_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Pause before an extent that could not be fetched is requested again. */
    private static final long AGAIN_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Maximum pause between two local reads of a damaged extent. Until then, the pauses double. */
    private static final long MAX_RECHECK_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** Time after which reads no longer wait for a replica that does not answer: it may be lost for good. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(60);

    /** Maximum number of stored failures. Damage beyond it has no pause, so it is only requested more often. */
    private static final int FAILURES = 100_000;

    private static final long CLOSE_MILLIS = 10_000;

    private final Supplier<List<Shard>> shards;
    private final OtherReplicas others;
    private final LongSupplier nanos;
    private final Semaphore wakeUps = new Semaphore(0);
    private final Map<Key, Failure> failures = new ConcurrentHashMap<>();
    private final Thread thread;
    private volatile boolean isClosed;

    private record Key(int shard, int partition, long baseOffset) {
        static Key of(Shard shard, DamagedExtent extent) {
            return new Key(shard.id(), extent.row().partition(), extent.row().baseOffset());
        }
    }

    /**
     * @param recheckNanos the time from which the local bytes are read again
     * @param isCertain every other replica has answered, and none has the extent
     */
    private record Failure(long firstNanos, long lastNanos, long recheckNanos, boolean isCertain) {}

    /** @param shards that are open now */
    public Repairs(Supplier<List<Shard>> shards, OtherReplicas others, LongSupplier nanos, ThreadFactory threads) {
        this.shards = shards;
        this.others = others;
        this.nanos = nanos;
        this.thread = threads.newThread(this::run);
    }

    /** Starts the thread. */
    public Repairs start() {
        shards.get().forEach(this::lookAfter);
        thread.start();
        return this;
    }

    private void lookAfter(Shard shard) {
        shard.stored().repairWith(new StoredExtents.Repairer() {
            @Override
            public void found() {
                wakeUps.release();
            }

            @Override
            public StoredExtents.Repair repair(DamagedExtent extent) {
                return repairForRead(shard, extent);
            }
        });
    }

    private void run() {
        try {
            while (!isClosed) {
                var _ = wakeUps.tryAcquire(AGAIN_NANOS, TimeUnit.NANOSECONDS);
                wakeUps.drainPermits();
                for (Shard shard : shards.get()) {
                    lookAfter(shard); // the shard may have been opened a moment ago
                    repair(shard);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void repair(Shard shard) {
        try {
            boolean isMore = !shard.stored().damaged().isEmpty();
            while (isMore && !isClosed) {
                isMore = repairSome(shard);
            }
        } catch (RuntimeException e) {
            // An exception that escapes would end the repairs for good.
            LOG.warn("Failed to repair corrupt data in shard {}; will retry", shard.id(), e);
        }
    }

    /** Repairs some extents. Returns whether it repaired any, because there may be more. */
    private boolean repairSome(Shard shard) {
        Map<DamagedExtent, ByteBuffer> fetched = new LinkedHashMap<>();
        long bytes = 0;
        for (DamagedExtent extent : shard.stored().damagedStill()) {
            if (isClosed || fetched.size() >= EXTENTS_AT_ONCE || bytes >= BYTES_AT_ONCE) {
                break;
            }
            ByteBuffer found = isLeftAlone(shard, extent) ? null : fetch(shard, extent, FETCH_NANOS);
            if (found != null) {
                fetched.put(extent, found);
                bytes += found.remaining();
            }
        }
        return !fetched.isEmpty() && refill(shard, fetched) > 0;
    }

    private int refill(Shard shard, Map<DamagedExtent, ByteBuffer> fetched) {
        int refilled = shard.stored().refill(fetched);
        fetched.keySet().forEach(extent -> failures.remove(Key.of(shard, extent)));
        return refilled;
    }

    private boolean isLeftAlone(Shard shard, DamagedExtent extent) {
        Failure failure = failures.get(Key.of(shard, extent));
        return failure != null && nanos.getAsLong() - failure.lastNanos() < AGAIN_NANOS;
    }

    /** Repairs an extent on the thread of the read. */
    private StoredExtents.Repair repairForRead(Shard shard, DamagedExtent extent) {
        if (!isClosed && !isLeftAlone(shard, extent)) {
            ByteBuffer found = fetch(shard, extent, READ_NANOS);
            if (found != null && refill(shard, Map.of(extent, found)) > 0) {
                return StoredExtents.Repair.DONE;
            }
        }
        Failure failure = failures.get(Key.of(shard, extent));
        boolean isHopeless =
                failure != null && (failure.isCertain() || nanos.getAsLong() - failure.firstNanos() >= PATIENCE_NANOS);
        return isHopeless ? StoredExtents.Repair.NOWHERE : StoredExtents.Repair.LATER;
    }

    /** Returns the bytes of an extent from another replica; null: none can provide them now. */
    private @Nullable ByteBuffer fetch(Shard shard, DamagedExtent extent, long patienceNanos) {
        long deadline = nanos.getAsLong() + patienceNanos;
        boolean isCertain = true;
        for (int broker : sources(shard)) {
            try {
                if (deadline - nanos.getAsLong() <= 0) {
                    isCertain = false;
                    break;
                }
                ByteBuffer bytes = others.bytes(broker, shard.id(), extent, deadline);
                if (shard.stored().fits(extent, bytes)) {
                    return bytes;
                }
                LOG.error(
                        "Broker {} returned data for offsets {} to {} of partition {} that does not match the local"
                                + " index: the replicas have diverged",
                        broker,
                        extent.row().baseOffset(),
                        extent.row().lastOffset(),
                        extent.partition());
            } catch (FaultException e) {
                isCertain &= !e.fault().code().isRetryable();
                LOG.debug("Broker {} could not provide {}: {}", broker, extent, e.fault());
            }
        }
        notFetched(shard, extent, isCertain);
        return null;
    }

    /** A replica that a move is about to delete is no longer assigned to its broker, but may have the only intact copy. */
    private Set<Integer> sources(Shard shard) {
        Set<Integer> brokers = new LinkedHashSet<>(others.brokers(shard.id()));
        brokers.addAll(shard.stored().verification().sources());
        return brokers;
    }

    /** Records the failure, unless the local bytes are readable again. */
    private void notFetched(Shard shard, DamagedExtent extent, boolean isCertain) {
        Key key = Key.of(shard, extent);
        long now = nanos.getAsLong();
        Failure before = failures.getOrDefault(key, new Failure(now, now, now, isCertain));
        long recheckNanos = before.recheckNanos();
        if (now - recheckNanos >= 0) {
            if (shard.stored().recheck(extent)) {
                LOG.info(
                        "Shard {}: offsets {} to {} of partition {} are readable again",
                        shard.id(),
                        extent.from(),
                        extent.to() - 1,
                        extent.partition());
                failures.remove(key);
                return;
            }
            recheckNanos = now + Math.min(MAX_RECHECK_NANOS, now - before.firstNanos());
        }
        if (failures.size() < FAILURES || failures.containsKey(key)) {
            failures.put(key, new Failure(before.firstNanos(), now, recheckNanos, isCertain));
        }
        shard.stored().known().notRepaired(extent, isCertain);
    }

    @Override
    public void close() {
        isClosed = true;
        thread.interrupt();
        try {
            thread.join(CLOSE_MILLIS);
            if (thread.isAlive()) {
                LOG.warn("A repair is still running at shutdown");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
