package io.millrace.broker.ops;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.DiskSpaceMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.millrace.replication.Leadership;
import io.millrace.replication.ShardListener;
import io.millrace.replication.shard.Shard;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** The broker's metrics, in the format of Prometheus: names {@code millrace_…}, base units. Thread safe. */
public final class Metrics implements AutoCloseable {
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics gc = new JvmGcMetrics();
    private final RecentTimes recentForces = new RecentTimes();

    public Metrics() {
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        new FileDescriptorMetrics().bindTo(registry);
        gc.bindTo(registry);
    }

    /** Returns the text for a scrape. */
    public String scrape() {
        return registry.scrape();
    }

    public void gauge(String name, String description, DoubleSupplier value) {
        Gauge.builder(name, value::getAsDouble).description(description).register(registry);
    }

    /**
     * One value of a metric with labels.
     *
     */
    public record Labelled(Map<String, String> labels, double value) {
        public Labelled {
            labels = Map.copyOf(labels);
        }
    }

    /**
     * Registers a metric of things that are created and deleted, such as groups. Each list of values replaces the
     * previous one. The caller limits its length.
     */
    public Consumer<List<Labelled>> gauges(String name, String description) {
        MultiGauge gauges = MultiGauge.builder(name).description(description).register(registry);
        return all -> gauges.register(
                all.stream()
                        .<MultiGauge.Row<?>>map(one -> MultiGauge.Row.of(labels(one), one.value()))
                        .toList(),
                true);
    }

    private static Tags labels(Labelled one) {
        Tags tags = Tags.empty();
        for (Map.Entry<String, String> label : one.labels().entrySet()) {
            tags = tags.and(label.getKey(), label.getValue());
        }
        return tags;
    }

    /** Registers a histogram of durations, which takes nanoseconds. */
    public LongConsumer times(String name, String description) {
        Timer timer = timer(name, description, Tags.empty());
        return nanos -> timer.record(nanos, TimeUnit.NANOSECONDS);
    }

    /** Registers the metrics of the disk that a directory is on. */
    public void disk(Path directory) {
        new DiskSpaceMetrics(directory.toFile()).bindTo(registry);
    }

    /** Returns the present value of a metric, summed over its labels; NaN: there is none of that name. */
    public double value(String name) {
        return sum(registry.find(name).meters());
    }

    /** As {@link #value(String)}, only for values with a label. */
    public double value(String name, String label, String labelValue) {
        return sum(registry.find(name).tag(label, labelValue).meters());
    }

    private static double sum(Collection<Meter> meters) {
        double sum = meters.isEmpty() ? Double.NaN : 0;
        for (Meter meter : meters) {
            sum += meter.measure().iterator().next().getValue();
        }
        return sum;
    }

    /** Registers a metric that only rises. */
    public void counter(String name, String description, LongSupplier value) {
        counter(name, description, Tags.empty(), value);
    }

    /**
     * Registers a counter of time, in seconds.
     *
     * @param nanos returns the time in nanoseconds
     */
    public void seconds(String name, String description, LongSupplier nanos) {
        FunctionCounter.builder(name, registry, any -> nanos.getAsLong() / 1e9)
                .description(description)
                .register(registry);
    }

    private void counter(String name, String description, Tags tags, LongSupplier value) {
        // The registry has a weak reference to the object that it reads, and a strong one to the function. So the
        // supplier is part of the function.
        FunctionCounter.builder(name, registry, any -> value.getAsLong())
                .description(description)
                .tags(tags)
                .register(registry);
    }

    /** Registers a metric that only rises, with one label. */
    public void counter(String name, String description, String label, String value, DoubleSupplier current) {
        // The function holds the supplier, as above.
        FunctionCounter.builder(name, registry, any -> current.getAsDouble())
                .description(description)
                .tag(label, value)
                .register(registry);
    }

    /** Registers a metric of one shard. */
    public void shardGauge(String name, String description, int shard, DoubleSupplier value) {
        Gauge.builder(name, value::getAsDouble)
                .description(description)
                .tags(tags(shard))
                .register(registry);
    }

    /** Registers a metric with one label. */
    public void gauge(String name, String description, String label, String value, DoubleSupplier current) {
        Gauge.builder(name, current::getAsDouble)
                .description(description)
                .tag(label, value)
                .register(registry);
    }

    /**
     * Registers the metrics that a shard itself keeps, also after the shard is reopened.
     *
     * @param open null: the shard has no replica here now
     */
    public void shard(int id, Supplier<@Nullable Shard> open) {
        ShardMeters shard = new ShardMeters(tags(id), open);
        shard.counter(
                "millrace.shard.appended.bytes",
                "Bytes of record batches appended since the start",
                one -> one.stats().appendedBytes());
        shard.counter(
                "millrace.shard.appended.records",
                "Records appended since the start",
                one -> one.stats().appendedRecords());
        retention(shard);
        shard.gauge(
                "millrace.shard.applied.index",
                "Raft index of the last applied entry",
                one -> one.stats().appliedIndex());
        shard.gauge(
                "millrace.shard.durable.index",
                "Raft index up to which the index is on the disk: a start replays what follows",
                one -> one.stats().durableIndex());
        shard.gauge(
                "millrace.shard.first.index",
                "Raft index of the first entry that the log still has: a replica that is further behind copies the"
                        + " shard",
                one -> one.stats().firstIndex());
        shard.gauge(
                "millrace.shard.partitions", "Partitions", one -> one.stats().partitions());
        shard.gauge(
                "millrace.shard.queued.requests",
                "Requests that wait for a proposal",
                one -> one.stats().queuedRequests());
        shard.gauge(
                "millrace.shard.queued.bytes",
                "Bytes of requests that wait for a proposal",
                one -> one.stats().queuedBytes());
        shard.gauge(
                "millrace.shard.entries.inflight",
                "Entries proposed and not yet settled",
                one -> one.stats().entriesInFlight());
        shard.counter(
                "millrace.shard.moved.bytes",
                "Bytes copied out of mostly dead or scattered segment files since the start",
                one -> one.stats().movedBytes());
        shard.counter(
                "millrace.shard.regrouped.bytes",
                "Those of them that were copied so that records of a partition lie together",
                one -> one.stats().regroupedBytes());
        shard.gauge(
                "millrace.shard.scattered.files",
                "Segment files in which partitions lie scattered; fewer than four wait",
                one -> one.stats().scatteredFiles());
        shard.counter(
                "millrace.shard.moved.files",
                "Segment files written for them since the start",
                one -> one.stats().movedFiles());
        shard.gauge(
                "millrace.shard.damaged.files",
                "Mostly dead segment files that stay because a record in them is damaged",
                one -> one.stats().damagedFiles());
        shard.gauge(
                "millrace.shard.erasing",
                "1 while erased records have yet to leave this replica's disk",
                one -> one.files().isErasing() ? 1 : 0);
        damage(shard);
        shard.gauge(
                "millrace.shard.leading",
                "1 where this broker is the shard's ready leader",
                one -> one.leadership().leading() ? 1 : 0);
    }

    private static void retention(ShardMeters shard) {
        shard.counter(
                "millrace.shard.trimmed.bytes",
                "Bytes of record batches that expired or were trimmed since the start",
                one -> one.stats().trimmedBytes());
        shard.counter(
                "millrace.shard.trimmed.records",
                "Records that expired or were trimmed since the start",
                one -> one.stats().trimmedRecords());
        shard.gauge(
                "millrace.shard.pinned.partitions",
                "Partitions that keep expired records for a group; 0 where the shard is not led",
                one -> one.stats().pinnedPartitions());
    }

    private static void damage(ShardMeters shard) {
        shard.gauge(
                "millrace.shard.damaged.extents",
                "Extents that are known to be damaged now",
                one -> one.stored().damagedCount());
        shard.counter(
                "millrace.shard.damage.found",
                "Damaged extents found since the start",
                one -> one.stored().damagedSinceStart());
        shard.counter(
                "millrace.shard.damage.repaired",
                "Damaged extents fetched again from another replica since the start",
                one -> one.stored().repairedSinceStart());
    }

    /** Registers metrics of one shard, which are 0 while the shard has no replica here. */
    private final class ShardMeters {
        private final Tags tags;
        private final Supplier<@Nullable Shard> open;

        ShardMeters(Tags tags, Supplier<@Nullable Shard> open) {
            this.tags = tags;
            this.open = open;
        }

        void gauge(String name, String description, ToDoubleFunction<Shard> value) {
            Gauge.builder(name, () -> now(value))
                    .description(description)
                    .tags(tags)
                    .register(registry);
        }

        void counter(String name, String description, ToDoubleFunction<Shard> value) {
            Metrics.this.counter(name, description, tags, () -> (long) now(value));
        }

        private double now(ToDoubleFunction<Shard> value) {
            Shard shard = open.get();
            return shard == null ? 0 : value.applyAsDouble(shard);
        }
    }

    /**
     * Returns a listener for the durations of one shard. {@code onLeadership} is notified of its leader, and
     * {@code onDeath} of topics with new dead messages. They must not block.
     */
    public ShardListener listener(int shard, Consumer<Leadership> onLeadership, Consumer<UUID> onDeath) {
        Tags tags = tags(shard);
        Timer queued = timer("millrace.shard.queued", "Wait of an entry's oldest request for its proposal", tags);
        Timer applied = timer("millrace.shard.commit", "From proposal to applied on a majority", tags);
        Timer failed = timer("millrace.shard.commit.failed", "From proposal to a failure", tags);
        Timer apply = timer("millrace.shard.apply", "Applying one entry", tags);
        Timer force = timer("millrace.shard.force", "Forcing what was appended to the disk (fsync)", tags);
        return new ShardListener() {
            @Override
            public void proposed(int requests, long payloadBytes, long queuedNanos) {
                queued.record(queuedNanos, TimeUnit.NANOSECONDS);
            }

            @Override
            public void settled(boolean isApplied, long nanos) {
                (isApplied ? applied : failed).record(nanos, TimeUnit.NANOSECONDS);
            }

            @Override
            public void applied(int batches, long payloadBytes, long nanos) {
                apply.record(nanos, TimeUnit.NANOSECONDS);
            }

            @Override
            public void messagesDied(UUID topic) {
                onDeath.accept(topic);
            }

            @Override
            public void forced(long nanos) {
                force.record(nanos, TimeUnit.NANOSECONDS);
                recentForces.add(nanos);
            }

            @Override
            public void leadershipChanged(Leadership leadership) {
                onLeadership.accept(leadership);
            }
        };
    }

    private Timer timer(String name, String description, Tags tags) {
        return Timer.builder(name)
                .description(description)
                .tags(tags)
                .publishPercentileHistogram()
                .minimumExpectedValue(java.time.Duration.ofNanos(100_000))
                .maximumExpectedValue(java.time.Duration.ofSeconds(30))
                .register(registry);
    }

    /** Returns the durations of the forces of all shards since the last call for a quantile. */
    public RecentTimes recentForces() {
        return recentForces;
    }

    private static Tags tags(int shard) {
        return Tags.of("shard", Integer.toString(shard));
    }

    @Override
    public void close() {
        gc.close();
        registry.close();
    }
}
