package io.millrace.mirror.copy;

import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.error.FaultException;
import io.millrace.mirror.copy.PendingSweep.Remainder;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourceReader;
import io.millrace.record.InvalidBatchException;
import io.millrace.replication.PartitionWatch;
import io.millrace.replication.clean.Erasure;
import io.millrace.replication.read.MirrorStatus;
import io.millrace.replication.reassignment.Rewrites;
import io.millrace.replication.state.mode.WriteMode;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the records that a source no longer has from compacted partitions that may have missed a tombstone. One thread
 * uses it, and gives each partition a turn of limited length.
 */
final class TombstoneSweeps {
    private static final Logger LOG = LoggerFactory.getLogger(TombstoneSweeps.class);
    private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final Partitions partitions;
    private final Function<LinkEntry, MirrorSource> sources;
    private final LongSupplier nanos;
    private final Map<PartitionCopy, Long> failedNanos = new HashMap<>();

    TombstoneSweeps(Partitions partitions, Function<LinkEntry, MirrorSource> sources, LongSupplier nanos) {
        this.partitions = partitions;
        this.sources = sources;
        this.nanos = nanos;
    }

    void run(Collection<LedPartition> led) {
        failedNanos.values().removeIf(failed -> nanos.getAsLong() - failed > PAUSE_NANOS);
        for (LedPartition partition : led) {
            if (isDue(partition) && !failedNanos.containsKey(partition.copy())) {
                try (MirrorSource source = sources.apply(partition.link());
                        SourceReader reader = source.reader()) {
                    sweep(partition, new SourceLog(reader, partition.copy().origin()));
                } catch (FaultException | InvalidBatchException e) {
                    failedNanos.put(partition.copy(), nanos.getAsLong());
                    LOG.warn(
                            "Failed to remove the records from {} that its source has deleted; will retry: {}",
                            partition.log().place().resource(),
                            e.getMessage());
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }

    /** A reassignment is cancelled if records change that it has copied. */
    private boolean isDue(LedPartition partition) {
        return partition.copy().sweep().remainder() != null
                && partition.isCopied()
                && partition.isCurrent()
                && partition.copy().isCaughtUpForSweep()
                && !partitions.image().layout().isReassigning(partition.id())
                && !Thread.currentThread().isInterrupted();
    }

    @SuppressWarnings("try") // the rewrite only has to be open
    private void sweep(LedPartition partition, SourceLog source) throws InterruptedException {
        Rewrites rewrites = partition.log().place().shard().reassignments().rewrites();
        try (Rewrites.Rewrite rewrite = rewrites.begin(partition.id()::equals)) {
            sweepWhileDue(partition, source);
        }
    }

    private void sweepWhileDue(LedPartition partition, SourceLog source) throws InterruptedException {
        Place place = partition.log().place();
        PendingSweep pending = partition.copy().sweep();
        MirroredLog.State local = partition.log().state();
        source.requireSameHistory(local);
        long deadlineNanos = nanos.getAsLong() + TURN_NANOS;
        while (isDue(partition) && nanos.getAsLong() - deadlineNanos < 0) {
            Remainder remainder = pending.remainder();
            if (remainder == null) {
                return;
            }
            // Only the offsets below this end are known to have the same history.
            long end = Math.min(remainder.end(), local.logEnd());
            long from = Math.max(remainder.next(), local.logStart());
            if (from >= end) {
                pending.advance(remainder, from);
                return;
            }
            SourceLog.Range range = source.read(from, () -> nanos.getAsLong() - deadlineNanos >= 0);
            if (range == null) {
                return;
            }
            long to = Math.min(range.to(), end);
            if (to > range.from()) {
                // The source may have removed a record because its key has a newer one, which must be here first.
                if (!awaitEnd(partition, range.bounds().lastStableOffset(), deadlineNanos)) {
                    return;
                }
                RecordOffsets kept = RecordOffsets.of(range.batches());
                Erasure.Step step = Erasure.step(
                        place.shard().batches(),
                        place.id(),
                        record -> record.offset() >= range.from()
                                && record.offset() < range.to()
                                && record.offset() < end
                                && !kept.contains(record.offset()),
                        range.from(),
                        to,
                        bytes -> true);
                if (step.records() > 0) {
                    LOG.info(
                            "Removed {} records from {} that its source has deleted", step.records(), place.resource());
                }
                to = Math.min(to, step.next());
            }
            pending.advance(remainder, to);
        }
    }

    /** Returns whether the link has copied all offsets below {@code end}. After a failover, clients write those. */
    @SuppressWarnings("try") // the watch only has to be open
    private boolean awaitEnd(LedPartition partition, long end, long deadlineNanos) throws InterruptedException {
        Place place = partition.log().place();
        Semaphore advanced = new Semaphore(0);
        try (PartitionWatch watch = place.shard().watch(place.id(), advanced::release)) {
            do {
                MirrorStatus status = place.shard().mirrors().status(place.id());
                if (status.mode() != WriteMode.MIRROR || status.partition().logEnd() >= end) {
                    return status.mode() == WriteMode.MIRROR;
                }
            } while (advanced.tryAcquire(deadlineNanos - nanos.getAsLong(), TimeUnit.NANOSECONDS));
            return false;
        }
    }
}
