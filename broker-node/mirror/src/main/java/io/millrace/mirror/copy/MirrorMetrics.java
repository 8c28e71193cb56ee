package io.millrace.mirror.copy;

import io.millrace.broker.ops.Metrics;
import io.millrace.broker.ops.Metrics.Labelled;
import io.millrace.replication.state.mirror.MirrorProgress;
import io.millrace.replication.state.row.OffsetGaps;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;

/** The metrics of the mirrored partitions that this broker leads, by link and topic. One thread uses it. */
final class MirrorMetrics {
    /** Topics with problems come first, and then those that are furthest behind. */
    private static final int MAX_TOPICS = 1_000;

    private final Consumer<List<Labelled>> lag;
    private final Consumer<List<Labelled>> behind;
    private final Consumer<List<Labelled>> bytes;
    private final Consumer<List<Labelled>> failed;
    private final Consumer<List<Labelled>> lost;
    private Map<PartitionCopy, Counts> counted = Map.of();
    private Map<UUID, Totals> topics = Map.of();

    private record Counts(long bytes, long lost) {}

    /** The counters continue when a partition gets another leader, so that they never fall. */
    private static final class Totals {
        private final Map<String, String> labels = new HashMap<>();
        private long lag;
        private long behindMillis;
        private int failed;
        private long bytes;
        private long lost;
    }

    MirrorMetrics(Metrics metrics) {
        lag = metrics.gauges("millrace.mirror.lag.records", "Offsets that the source has and the mirror lacks");
        behind = metrics.gauges(
                "millrace.mirror.behind.seconds", "Time since the mirror had all records that the source had");
        bytes = metrics.counters("millrace.mirror.bytes", "Bytes of record batches that this broker has copied");
        failed = metrics.gauges("millrace.mirror.failed.partitions", "Partitions that the link has stopped copying");
        lost = metrics.counters(
                "millrace.mirror.lost.offsets", "Offsets that the source deleted before this broker copied them");
    }

    void publish(Collection<LedPartition> partitions) {
        Map<PartitionCopy, Counts> nextCounted = new HashMap<>();
        Map<UUID, Totals> nextTopics = new HashMap<>();
        for (LedPartition partition : partitions) {
            PartitionCopy copy = partition.copy();
            MirrorProgress progress = copy.progress();
            Totals totals = nextTopics.computeIfAbsent(partition.topic().id(), id -> continued(partition));
            Counts now = new Counts(copy.storedBytes(), progress.lostOffsets());
            Counts before = counted.getOrDefault(copy, new Counts(0, now.lost()));
            nextCounted.put(copy, now);
            totals.bytes += now.bytes() - before.bytes();
            totals.lost += now.lost() - before.lost();
            totals.lag += OffsetGaps.uncopied(copy.logEnd(), progress.sourceEnd(), progress.caughtUpMillis() > 0);
            totals.behindMillis = Math.max(totals.behindMillis, copy.behindMillis());
            if (!progress.failure().isEmpty() || !partition.topic().mode().isMirroring()) {
                totals.failed++;
            }
        }
        counted = nextCounted;
        topics = nextTopics;
        List<Totals> shown = topics.values().stream()
                .sorted(Comparator.<Totals>comparingLong(one -> one.failed + one.lost)
                        .thenComparingLong(one -> one.behindMillis)
                        .reversed())
                .limit(MAX_TOPICS)
                .toList();
        lag.accept(values(shown, one -> one.lag));
        behind.accept(values(shown, one -> one.behindMillis / 1e3));
        bytes.accept(values(shown, one -> one.bytes));
        failed.accept(values(shown, one -> one.failed));
        lost.accept(values(shown, one -> one.lost));
    }

    private Totals continued(LedPartition partition) {
        Totals totals = new Totals();
        totals.labels.put("link", partition.link().name());
        totals.labels.put("topic", partition.topic().name());
        if (!partition.link().namespace().isDefault()) {
            totals.labels.put(Labelled.NAMESPACE, partition.link().namespace().name());
        }
        Totals before = topics.get(partition.topic().id());
        if (before != null) {
            totals.bytes = before.bytes;
            totals.lost = before.lost;
        }
        return totals;
    }

    private static List<Labelled> values(List<Totals> shown, ToDoubleFunction<Totals> value) {
        return shown.stream()
                .map(one -> new Labelled(one.labels, value.applyAsDouble(one)))
                .toList();
    }
}
