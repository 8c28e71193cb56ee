package io.millrace.broker.ops;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tag;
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
import io.millrace.broker.name.Namespace;
import io.millrace.replication.Leadership;
import io.millrace.replication.ShardListener;
import io.millrace.replication.shard.Shard;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/** The broker's metrics, in the format of Prometheus: names {@code millrace_…}, base units. Thread safe. */
public final class Metrics implements AutoCloseable {
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics gc = new JvmGcMetrics();
    private final Recorder recentForceNanos = new Recorder(2);
    private final Set<Integer> shards = ConcurrentHashMap.newKeySet();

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
        /** Kubernetes adds its own label {@code namespace}. */
        public static final String NAMESPACE = "millrace_namespace";

        public Labelled {
            labels = Map.copyOf(labels);
        }

        /** Returns a value of something in a namespace. Series of the default namespace have no label for it. */
        public static Labelled in(Namespace namespace, Map<String, String> labels, double value) {
            Map<String, String> all = new HashMap<>(labels);
            if (!namespace.isDefault()) {
                all.put(NAMESPACE, namespace.name());
            }
            return new Labelled(all, value);
        }
    }

    /**
     * Registers a metric of things that are created and deleted, such as groups. Each list of values replaces the
     * previous one. The caller limits its length.
     */
    public Consumer<List<Labelled>> gauges(String name, String description) {
        return series((tags, value) -> Gauge.builder(name, value::getAsDouble)
                .description(description)
                .tags(tags)
                .register(registry));
    }

    /** As {@link #gauges}, for values that only rise. */
    public Consumer<List<Labelled>> counters(String name, String description) {
        return series((tags, value) -> FunctionCounter.builder(name, registry, any -> value.getAsDouble())
                .description(description)
                .tags(tags)
                .register(registry));
    }

    /** A series keeps its meter. A scrape would miss one that is being replaced, or fail because it sees both. */
    private Consumer<List<Labelled>> series(BiFunction<Tags, DoubleSupplier, Meter> register) {
        Map<Tags, Double> values = new ConcurrentHashMap<>();
        Map<Tags, Meter> meters = new HashMap<>();
        return all -> {
            synchronized (meters) {
                Set<Tags> gone = new HashSet<>(meters.keySet());
                for (Labelled one : all) {
                    Tags tags = labels(one);
                    gone.remove(tags);
                    values.put(tags, one.value());
                    meters.computeIfAbsent(tags, same -> register.apply(tags, () -> values.getOrDefault(tags, 0.0)));
                }
                gone.forEach(tags -> registry.remove(Objects.requireNonNull(meters.remove(tags))));
                values.keySet().removeAll(gone);
            }
        };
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

    /** Returns the present values of a gauge, with their labels. */
    public List<Labelled> values(String name) {
        return registry.find(name).gauges().stream()
                .map(gauge -> new Labelled(
                        gauge.getId().getTags().stream().collect(Collectors.toMap(Tag::getKey, Tag::getValue)),
                        gauge.value()))
                .toList();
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
        counter(name, description, Map.of(label, value), current);
    }

    /** Registers a metric that only rises, with labels. */
    public void counter(String name, String description, Map<String, String> labels, DoubleSupplier current) {
        // The function holds the supplier, as above.
        FunctionCounter.Builder<?> counter = FunctionCounter.builder(name, registry, any -> current.getAsDouble())
                .description(description);
        labels.forEach(counter::tag);
        counter.register(registry);
    }

    /** Registers a metric of one shard, unless it exists. */
    public void shardGauge(String name, String description, int shard, DoubleSupplier value) {
        if (registry.find(name).tags(tags(shard)).gauge() != null) {
            return;
        }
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
     * Registers the metrics that a shard itself keeps. They outlast the replica, so a repeated call has no effect.
     *
     * @param open null: the shard has no replica here now
     */
    public void shard(int id, Supplier<@Nullable Shard> open) {
        if (!shards.add(id)) {
            return;
        }
        ShardMeters shard = new ShardMeters(tags(id), open);
        shard.counter(
                "millrace.shard.appended.bytes",
                "Bytes of record batches appended since the broker started",
                one -> one.stats().appendedBytes());
        shard.counter(
                "millrace.shard.appended.records",
                "Records appended since the broker started",
                one -> one.stats().appendedRecords());
        retention(shard);
        shard.gauge(
                "millrace.shard.applied.index",
                "Raft index of the last applied entry",
                one -> one.stats().appliedIndex());
        shard.gauge(
                "millrace.shard.durable.index",
                "Raft index of the last checkpoint; later entries are replayed at startup",
                one -> one.stats().durableIndex());
        shard.gauge(
                "millrace.shard.first.index",
                "Raft index of the first retained log entry; a replica that lags further behind must copy the shard",
                one -> one.stats().firstIndex());
        shard.gauge(
                "millrace.shard.partitions", "Partitions", one -> one.stats().partitions());
        shard.gauge(
                "millrace.shard.queued.requests",
                "Write requests waiting to be proposed to Raft",
                one -> one.stats().queuedRequests());
        shard.gauge(
                "millrace.shard.queued.bytes",
                "Bytes of write requests waiting to be proposed to Raft",
                one -> one.stats().queuedBytes());
        shard.gauge(
                "millrace.shard.entries.inflight",
                "Raft entries that were proposed and have not completed yet",
                one -> one.stats().entriesInFlight());
        shard.counter(
                "millrace.shard.moved.bytes",
                "Bytes copied out of fragmented or mostly obsolete segment files since the broker started",
                one -> one.stats().movedBytes());
        shard.counter(
                "millrace.shard.regrouped.bytes",
                "Bytes rewritten to store the records of each partition contiguously, since the broker started",
                one -> one.stats().regroupedBytes());
        shard.gauge(
                "millrace.shard.scattered.files",
                "Segment files with fragmented partitions; defragmentation starts at four files",
                one -> one.stats().scatteredFiles());
        shard.counter(
                "millrace.shard.moved.files",
                "Segment files created by rewriting since the broker started",
                one -> one.stats().movedFiles());
        shard.gauge(
                "millrace.shard.damaged.files",
                "Mostly obsolete segment files that cannot be deleted because they contain a damaged record",
                one -> one.stats().damagedFiles());
        shard.gauge(
                "millrace.shard.erasing",
                "1 if erased records are still on the disk of this replica",
                one -> one.files().isErasing() ? 1 : 0);
        damage(shard);
        shard.gauge(
                "millrace.shard.leading",
                "1 if this broker is the leader of the shard and is ready",
                one -> one.leadership().leading() ? 1 : 0);
    }

    private static void retention(ShardMeters shard) {
        shard.counter(
                "millrace.shard.trimmed.bytes",
                "Bytes of record batches that expired or were trimmed since the broker started",
                one -> one.stats().trimmedBytes());
        shard.counter(
                "millrace.shard.trimmed.records",
                "Records that expired or were trimmed since the broker started",
                one -> one.stats().trimmedRecords());
        shard.gauge(
                "millrace.shard.pinned.partitions",
                "Partitions that retain expired records for a consumer group; 0 if this broker is not the leader",
                one -> one.stats().pinnedPartitions());
    }

    private static void damage(ShardMeters shard) {
        shard.gauge(
                "millrace.shard.damaged.extents",
                "Data extents that are currently known to be damaged",
                one -> one.stored().damagedCount());
        shard.counter(
                "millrace.shard.damage.found",
                "Damaged data extents detected since the broker started",
                one -> one.stored().damagedSinceStart());
        shard.counter(
                "millrace.shard.damage.repaired",
                "Damaged data extents repaired from another replica since the broker started",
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
     * Returns a listener for the durations of one shard. {@code onLeadership} is notified of its leader,
     * {@code onDeath} of topics with new dead messages, and {@code onFences} of fences. They must not block.
     */
    public ShardListener listener(
            int shard, Consumer<Leadership> onLeadership, Consumer<UUID> onDeath, IntConsumer onFences) {
        Tags tags = tags(shard);
        Timer queued = timer(
                "millrace.shard.queued",
                "Time that the oldest request of a Raft entry waited before the entry was proposed",
                tags);
        Timer applied = timer(
                "millrace.shard.commit",
                "Time from proposing a Raft entry until it is committed by a majority and applied",
                tags);
        Timer failed = timer("millrace.shard.commit.failed", "Time from proposing a Raft entry until it failed", tags);
        Timer apply = timer("millrace.shard.apply", "Time to apply one Raft entry", tags);
        Timer force = timer("millrace.shard.force", "Time to fsync appended data", tags);
        return new ShardListener() {
            @Override
            public void proposed(int requests, long payloadBytes, long queuedNanos) {
                // A request can arrive after the writer has read the clock.
                queued.record(Math.max(0, queuedNanos), TimeUnit.NANOSECONDS);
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
            public void fencesChanged() {
                onFences.accept(shard);
            }

            @Override
            public void forced(long nanos) {
                force.record(nanos, TimeUnit.NANOSECONDS);
                recentForceNanos.recordValue(Math.max(0, nanos));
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

    /** Returns percentiles of the fsync times of all shards since the last call, in seconds; NaN: there were none. */
    public double[] takeForcePercentiles(double... percentiles) {
        Histogram times = recentForceNanos.getIntervalHistogram();
        return Arrays.stream(percentiles)
                .map(each -> times.getTotalCount() == 0 ? Double.NaN : times.getValueAtPercentile(each) / 1e9)
                .toArray();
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
