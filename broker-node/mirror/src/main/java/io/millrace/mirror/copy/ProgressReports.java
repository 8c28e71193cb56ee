package io.millrace.mirror.copy;

import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.mirror.MirrorCommand.PutMirrorProgress;
import io.millrace.replication.state.mirror.MirrorProgress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the progress of partitions in their shards, and logs their problems. One thread uses it.
 *
 * <p>All progress is stored periodically, which also repeats a write that failed. A change that is more than a new
 * offset or time is stored at once.
 */
final class ProgressReports {
    private static final Logger LOG = LoggerFactory.getLogger(ProgressReports.class);
    private static final long EVERY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final LongSupplier nanos;
    private Map<PartitionCopy, MirrorProgress> previous = Map.of();
    private long storedNanos;

    ProgressReports(LongSupplier nanos) {
        this.nanos = nanos;
        this.storedNanos = nanos.getAsLong();
    }

    void report(Collection<LedPartition> partitions) {
        long now = nanos.getAsLong();
        boolean isDue = now - storedNanos >= EVERY_NANOS;
        storedNanos = isDue ? now : storedNanos;
        Map<PartitionCopy, MirrorProgress> current = new HashMap<>();
        Map<Shard, List<PutMirrorProgress.Entry>> entries = new HashMap<>();
        Set<List<String>> logged = new HashSet<>();
        for (LedPartition partition : partitions) {
            MirrorProgress progress = partition.copy().progress();
            MirrorProgress before = previous.getOrDefault(partition.copy(), MirrorProgress.NONE);
            current.put(partition.copy(), progress);
            log(partition, before, progress, logged);
            if (isDue || isUrgent(before, progress)) {
                entries.computeIfAbsent(partition.log().place().shard(), any -> new ArrayList<>())
                        .add(new PutMirrorProgress.Entry(
                                partition.id(), partition.log().version(), progress));
            }
        }
        previous = current;
        entries.forEach((shard, some) -> PutMirrorProgress.split(some).forEach(command -> {
            var _ = shard.execute(command, now + EVERY_NANOS);
        }));
    }

    private static boolean isUrgent(MirrorProgress before, MirrorProgress after) {
        return !before.failure().equals(after.failure())
                || before.problem().isEmpty() != after.problem().isEmpty()
                || before.needsSweep() != after.needsSweep()
                || before.erasures() != after.erasures()
                || before.lostOffsets() != after.lostOffsets()
                || (before.caughtUpMillis() == 0) != (after.caughtUpMillis() == 0);
    }

    /** Logs a problem when it begins, and only once for all partitions of a link that have it. */
    private static void log(
            LedPartition partition, MirrorProgress before, MirrorProgress after, Set<List<String>> logged) {
        String link = partition.link().name();
        String resource = partition.log().place().resource();
        if (!partition.isCopied()) {
            return;
        }
        if (!after.failure().equals(before.failure())) {
            LOG.warn("Link {} has stopped copying {}: {}", link, resource, after.failure());
        } else if (before.problem().isEmpty() != after.problem().isEmpty()
                && logged.add(List.of(link, after.problem()))) {
            if (after.problem().isEmpty()) {
                LOG.info("Link {} is copying {} again", link, resource);
            } else {
                LOG.warn("Link {} cannot copy {}; will retry: {}", link, resource, after.problem());
            }
        }
    }
}
