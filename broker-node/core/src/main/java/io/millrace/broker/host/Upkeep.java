package io.millrace.broker.host;

import io.millrace.replication.checkpoint.Checkpoints;
import io.millrace.replication.clean.PinnedSweep;
import io.millrace.replication.shard.LogPadding;
import io.millrace.replication.shard.ProducerSweep;
import io.millrace.replication.shard.RetentionSweep;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.storage.log.SegmentedShardLog;
import io.millrace.time.Time;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The periodic maintenance of the shards that serve:
 *
 * <ul>
 * <li>Every second each shard log is checked for a write or force that hangs, which stops the node in the end.
 * <li>Every {@link #CHECKPOINT_EVERY} each shard that has applied entries since then is checkpointed. Its index is made
 * durable, so that a start replays little. Its Raft log is purged, and segment files without a live byte are deleted.
 * <li>Every second the leader pads a Raft log whose entries have large payloads, so that it can be purged in time.
 * <li>Every few seconds it searches for segment files that are mostly dead, or in which the records of partitions are
 * scattered. It moves the live extents out of them.
 * <li>A shard in which records were erased is checkpointed every second, until their bytes have left the disk.
 * <li>Every {@link #EXPIRE_EVERY} expired producers are removed, by the leader of the shard.
 * <li>Every second expired records are deleted, also by the leader. Every {@link #SWEEP_EVERY} it also deletes expired
 * records behind an older record that is still needed.
 * <li>Every second checkpoints that no broker copies any more are deleted.
 * </ul>
 *
 * <p>It has eight threads. A checkpoint that hangs on the disk must not keep the first check from detecting that, and
 * the other tasks take long. Expiry uses a {@link Time} that can be injected; the other tasks use the machine's time.
 */
public final class Upkeep implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);

    /** Interval of checkpoints. It is also about the period whose entries a start after a crash applies again. */
    static final Duration CHECKPOINT_EVERY = Duration.ofSeconds(10);

    private static final Duration WATCH_EVERY = Duration.ofSeconds(1);
    private static final Duration REWRITE_EVERY = Duration.ofSeconds(2);
    private static final Duration RETAIN_EVERY = Duration.ofSeconds(1);
    private static final Duration SWEEP_EVERY = Duration.ofSeconds(5);
    /** Maximum number of steps per shard in one run; the next run, a second later, does the rest. */
    private static final int RETENTION_STEPS = 50;

    private static final Duration EXPIRE_FIRST = Duration.ofSeconds(10);
    private static final Duration EXPIRE_EVERY = Duration.ofMinutes(10);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    private final OpenShards shards;
    private final LongSupplier nanos;
    private final Settings settings;
    private final BooleanSupplier isCurrent;
    private final Predicate<PartitionId> isMoving;
    private final RatePace pace;
    private final RatePace sweepPace;
    private final RatePace deletePace;
    private final ScheduledExecutorService threads;
    private final ScheduledExecutorService ageing;

    /**
     * A file that one checkpoint finds dead is deleted by the next one, a few files at a time. So an idle shard gets
     * some more checkpoints.
     */
    private static final int CHECKPOINTS_WHEN_IDLE = 2;

    // Used only by the checkpoint task: the entry up to which each shard was checkpointed, how many more checkpoints
    // are due, and the last failure of each shard.
    private final Map<Integer, Long> checkpointed = new HashMap<>();
    private final Map<Integer, Integer> due = new HashMap<>();
    private final Map<Integer, Long> movedFiles = new HashMap<>();
    private final Map<Integer, String> trouble = new HashMap<>();

    // Used only by the padding task.
    private final Map<Shard, LogPadding> paddings = new HashMap<>();

    // Used only by the rewrite task.
    private final Map<Integer, String> rewriteTrouble = new HashMap<>();

    // Used only by the expiry task.
    private final Map<Integer, String> expiryTrouble = new HashMap<>();

    // Used only by the retention task.
    private final Map<Shard, RetentionSweep> retention = new HashMap<>();
    private final Map<Integer, String> retentionTrouble = new HashMap<>();

    // Used only by the task that sweeps behind records that are still needed.
    private final Map<Shard, PinnedSweep> sweeps = new HashMap<>();
    private final Map<Integer, String> sweepTrouble = new HashMap<>();

    /**
     * Limits of the work.
     *
     * @param reserveBytes free space that rewriting leaves
     * @param rewriteRate bytes per second
     * @param producerExpiry time without a batch after which a producer is removed
     */
    public record Settings(long reserveBytes, long rewriteRate, Duration producerExpiry) {
        /** Bytes per second that are deleted of checkpoints that no broker copies any more. */
        static final long DELETE_RATE = 1L << 30;
    }

    /**
     * @param isCurrent whether this broker has the newest metadata: no records are deleted by limits that may have
     * changed
     * @param time by which producers and records expire
     * @param nanos the monotonic clock
     */
    public Upkeep(
            OpenShards shards,
            Settings settings,
            BooleanSupplier isCurrent,
            Predicate<PartitionId> isMoving,
            Time time,
            LongSupplier nanos,
            ThreadFactory threads) {
        this.shards = shards;
        this.settings = settings;
        this.isCurrent = isCurrent;
        this.isMoving = isMoving;
        this.nanos = nanos;
        this.pace = new RatePace(settings.rewriteRate(), nanos);
        this.sweepPace = new RatePace(settings.rewriteRate(), nanos);
        this.deletePace = new RatePace(Settings.DELETE_RATE, nanos);
        this.threads = Executors.newScheduledThreadPool(5, threads);
        this.ageing = time.timers(3, threads);
    }

    /** Starts the maintenance. */
    public Upkeep start() {
        every(WATCH_EVERY, this::watch);
        every(CHECKPOINT_EVERY, this::checkpoint);
        every(WATCH_EVERY, this::pad);
        every(REWRITE_EVERY, this::rewrite);
        every(WATCH_EVERY, this::erase);
        every(WATCH_EVERY, this::expireCheckpoints);
        every(WATCH_EVERY, this::closeFailed);
        var unused = ageing.scheduleWithFixedDelay(
                this::expire, EXPIRE_FIRST.toMillis(), EXPIRE_EVERY.toMillis(), TimeUnit.MILLISECONDS);
        unused = ageing.scheduleWithFixedDelay(
                this::retain, RETAIN_EVERY.toMillis(), RETAIN_EVERY.toMillis(), TimeUnit.MILLISECONDS);
        unused = ageing.scheduleWithFixedDelay(
                this::sweep, SWEEP_EVERY.toMillis(), SWEEP_EVERY.toMillis(), TimeUnit.MILLISECONDS);
        return this;
    }

    private void every(Duration pause, Runnable task) {
        var unused = threads.scheduleWithFixedDelay(task, pause.toMillis(), pause.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void watch() {
        for (SegmentedShardLog log : shards.logs()) {
            try {
                log.watch(nanos.getAsLong());
            } catch (RuntimeException e) {
                // An exception that escapes would end the check for good.
                LOG.error("Failed to check the disk of {}; will retry", log, e);
            }
        }
    }

    private void closeFailed() {
        try {
            shards.closeFailed();
        } catch (RuntimeException e) {
            LOG.warn("Failed to close a failed replica; will retry", e);
        }
    }

    /**
     * Checkpoints each shard that needs it. A checkpoint that fails is retried; the shard itself reports why it does
     * not serve.
     */
    void checkpoint() {
        for (Shard shard : shards.shards()) {
            try {
                long applied = shard.stats().appliedIndex();
                long files = shard.stats().movedFiles();
                boolean moved = applied != checkpointed.getOrDefault(shard.id(), -1L)
                        || files != movedFiles.getOrDefault(shard.id(), 0L)
                        || shard.files().isCopied(); // what is kept for a copy must be deleted after it
                int left = moved ? 1 + CHECKPOINTS_WHEN_IDLE : due.getOrDefault(shard.id(), 0);
                if (left > 0) {
                    int deleted = shard.files().checkpoint();
                    checkpointed.put(shard.id(), applied);
                    movedFiles.put(shard.id(), files);
                    due.put(shard.id(), deleted > 0 ? CHECKPOINTS_WHEN_IDLE : left - 1);
                }
                trouble.remove(shard.id());
            } catch (RuntimeException e) {
                // Logged once for each reason, and retried: an exception that escapes would end the checkpoints for
                // good.
                if (isNew(trouble, shard, e)) {
                    LOG.warn("Failed to checkpoint shard {}; will retry", shard.id(), e);
                }
            }
        }
    }

    private void pad() {
        List<Shard> open = shards.shards();
        paddings.keySet().retainAll(open);
        for (Shard shard : open) {
            try {
                paddings.computeIfAbsent(shard, each -> new LogPadding(each, nanos))
                        .step();
            } catch (RuntimeException e) {
                // The shard itself reports why it does not serve.
                LOG.debug("Failed to pad the Raft log of shard {}; will retry", shard.id(), e);
            }
        }
    }

    /**
     * Checkpoints shards with an erasure in progress, whose caller waits for it. A file is deleted after two or three
     * checkpoints.
     */
    private void erase() {
        for (Shard shard : shards.shards()) {
            try {
                if (shard.files().isErasing()) {
                    shard.files().checkpoint();
                }
            } catch (RuntimeException e) {
                // The regular checkpoints log the failure.
                LOG.debug("Failed to checkpoint shard {} for an erasure", shard.id(), e);
            }
        }
    }

    /** Runs one pass of each shard in turn. So a shard with much to move does not delay the others. */
    private void rewrite() {
        boolean isMore = true;
        while (isMore && !threads.isShutdown()) {
            isMore = false;
            for (Shard shard : shards.shards()) {
                isMore |= rewrite(shard);
            }
        }
    }

    private boolean rewrite(Shard shard) {
        try {
            boolean isMore = shard.files().rewrite(settings.reserveBytes(), pace);
            rewriteTrouble.remove(shard.id());
            return isMore;
        } catch (RuntimeException e) {
            if (isNew(rewriteTrouble, shard, e)) {
                LOG.warn("Failed to rewrite segment files of shard {}; will retry", shard.id(), e);
            }
            return false;
        }
    }

    private void expire() {
        for (Shard shard : shards.shards()) {
            ProducerSweep sweep = new ProducerSweep(shard, settings.producerExpiry(), nanos);
            try {
                while (!ageing.isShutdown() && sweep.step()) {
                    // There may be more expired producers.
                }
                expiryTrouble.remove(shard.id());
            } catch (RuntimeException e) {
                if (isNew(expiryTrouble, shard, e)) {
                    LOG.warn("Failed to expire producers of shard {}; will retry", shard.id(), e);
                }
            }
        }
    }

    /** Runs one step of each shard in turn. So a shard with much to delete does not delay the others. */
    private void retain() {
        List<Shard> open = shards.shards();
        retention.keySet().retainAll(open);
        boolean isMore = true;
        for (int i = 0; i < RETENTION_STEPS && isMore && !ageing.isShutdown() && isCurrent.getAsBoolean(); i++) {
            isMore = false;
            for (Shard shard : open) {
                isMore |= retain(shard);
            }
        }
    }

    private boolean retain(Shard shard) {
        try {
            boolean isMore = retention
                    .computeIfAbsent(shard, each -> new RetentionSweep(each, nanos))
                    .step();
            retentionTrouble.remove(shard.id());
            return isMore;
        } catch (RuntimeException e) {
            if (isNew(retentionTrouble, shard, e)) {
                LOG.warn("Failed to delete expired records of shard {}; will retry", shard.id(), e);
            }
            return false;
        }
    }

    private void sweep() {
        List<Shard> open = shards.shards();
        sweeps.keySet().retainAll(open);
        for (Shard shard : open) {
            try {
                if (isCurrent.getAsBoolean()) {
                    sweeps.computeIfAbsent(shard, each -> new PinnedSweep(each, sweepPace, nanos))
                            .run(isMoving);
                }
                sweepTrouble.remove(shard.id());
            } catch (RuntimeException e) {
                if (isNew(sweepTrouble, shard, e)) {
                    LOG.warn("Failed to delete expired records in shard {}; will retry", shard.id(), e);
                }
            }
        }
    }

    private void expireCheckpoints() {
        for (Checkpoints checkpoints : shards.checkpoints()) {
            try {
                checkpoints.expire(deletePace);
            } catch (RuntimeException e) {
                LOG.warn("Failed to delete an unused checkpoint; will retry", e);
            }
        }
    }

    private static boolean isNew(Map<Integer, String> known, Shard shard, RuntimeException e) {
        String reason = String.valueOf(e.getMessage());
        return !reason.equals(known.put(shard.id(), reason));
    }

    @Override
    public void close() {
        pace.stop();
        sweepPace.stop();
        deletePace.stop();
        threads.shutdown();
        ageing.shutdown();
        try {
            if (!threads.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    || !ageing.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.warn("A checkpoint is still running after {}", CLOSE_TIMEOUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
