package io.millrace.broker.metrics;

import io.millrace.broker.core.Core;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.ops.History;
import io.millrace.broker.ops.Metrics;
import io.millrace.broker.ops.Metrics.Labelled;
import io.millrace.broker.ops.TopicBytes;
import io.millrace.broker.periodic.PeriodicTasks;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;

/** Publishes the bytes that this broker has appended and read, for the topics that have the most. Runs on one thread. */
public final class TopicTraffic {
    private final Core core;
    private final Consumer<List<Labelled>> appended;
    private final Consumer<List<Labelled>> read;

    public TopicTraffic(Metrics metrics, Core core) {
        this.core = core;
        this.appended = metrics.counters(
                "millrace.topic.appended.bytes",
                "Bytes of record batches that this broker has appended as a leader since it started");
        this.read = metrics.counters(
                "millrace.topic.read.bytes", "Bytes of record batches read for clients since the broker started");
    }

    public void start(PeriodicTasks tasks) {
        tasks.every("topic-traffic", Duration.ofSeconds(1), History.STEP, () -> {
            appended.accept(series(core.appends().appendedBytes()));
            read.accept(series(core.fetches().stats().readBytes()));
        });
    }

    private List<Labelled> series(TopicBytes bytes) {
        ClusterImage image = core.metadata().image();
        Map<UUID, Long> totals = bytes.totals(id -> image.topic(id) != null);
        return Sampler.largest(List.copyOf(totals.entrySet()), Map.Entry::getValue).stream()
                .map(total -> {
                    QualifiedName topic =
                            Objects.requireNonNull(image.topic(total.getKey())).qualifiedName();
                    return Labelled.in(
                            topic.namespace(),
                            Map.of("topic", topic.name()),
                            total.getValue().doubleValue());
                })
                .toList();
    }
}
