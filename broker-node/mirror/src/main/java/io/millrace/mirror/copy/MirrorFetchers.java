package io.millrace.mirror.copy;

import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.link.Mirror;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.ops.Metrics;
import io.millrace.broker.periodic.PeriodicTasks;
import io.millrace.broker.periodic.TaskScheduler;
import io.millrace.broker.quota.Tenant;
import io.millrace.broker.quota.Throttle;
import io.millrace.error.FaultException;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.replication.read.MirrorStatus;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.mirror.MirrorProgress;
import io.millrace.replication.state.mode.WriteMode;
import io.millrace.time.Time;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the mirrored partitions that this broker leads, with one {@link MirrorFetcher} for each link. It follows the
 * metadata, and writes only to shards, which refuse a fetcher whose metadata is outdated. Thread safe.
 */
public final class MirrorFetchers implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorFetchers.class);
    private static final Duration EVERY = Duration.ofMillis(500);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    private final Core core;
    private final Function<LinkEntry, MirrorSource> sources;
    private final Time time;
    private final MirrorMetrics metrics;
    private final ProgressReports reports;
    private final TombstoneSweeps sweeps;
    private final PeriodicTasks tasks;

    /** By link. Guarded by this object. */
    private final Map<String, Running> running = new HashMap<>();

    private volatile Map<PartitionId, LedPartition> led = Map.of();
    private boolean isSweeping;

    private record Running(LinkEntry link, MirrorFetcher fetcher) {
        boolean serves(LinkEntry other) {
            return link.source().equals(other.source()) && link.namespace().equals(other.namespace());
        }
    }

    /** @param sources opens the source of a link */
    public MirrorFetchers(
            Core core, Function<LinkEntry, MirrorSource> sources, Metrics metrics, TaskScheduler scheduler, Time time) {
        this.core = core;
        this.sources = sources;
        this.tasks = scheduler.newTasks();
        this.time = Time.of(time, core.appends().nanos());
        this.metrics = new MirrorMetrics(metrics);
        this.reports = new ProgressReports(core.appends().nanos());
        this.sweeps = new TombstoneSweeps(
                core.partitions(), core.erasures(), sources, core.appends().nanos());
        core.localShards().beforeErasure(this::discardFetches);
    }

    public void start() {
        tasks.every("mirror-fetchers", Duration.ZERO, EVERY, this::refresh);
    }

    /** Returns the present progress of a partition; null: this broker has none but the stored one. */
    public @Nullable MirrorProgress progress(PartitionId id) {
        LedPartition partition = led.get(id);
        return partition == null || !partition.isCurrent()
                ? null
                : partition.copy().progress();
    }

    /** A response that was sent before the source erased a record must not be stored after the erasure here. */
    private void discardFetches(PartitionId id) {
        LedPartition partition = led.get(id);
        if (partition != null) {
            partition.copy().restart();
        }
    }

    private synchronized void refresh() {
        ClusterImage image = core.partitions().image();
        if (tasks.isStopped() || (image.links().isEmpty() && led.isEmpty())) {
            return;
        }
        Map<PartitionId, LedPartition> now = new HashMap<>();
        for (Topic topic : image.topics().all()) {
            Mirror mirror = topic.mirror();
            LinkEntry link = mirror == null ? null : image.links().get(mirror.link());
            if (link != null && topic.mode().isMirrored() && topic.state() == Topic.State.LIVE) {
                for (int number = 0; number < topic.partitions().size(); number++) {
                    LedPartition partition = lead(link, topic, number);
                    if (partition != null) {
                        now.put(partition.id(), partition);
                    }
                }
            }
        }
        led = now;
        now.values().forEach(one -> one.copy().followErasures(one.topic().erasures()));
        assign(now.values().stream().filter(LedPartition::isCopied).toList());
        now.values().stream()
                .filter(partition -> !partition.isCopied())
                .forEach(partition -> partition.copy().settle());
        reports.report(now.values());
        metrics.publish(now.values());
        if (!isSweeping) {
            isSweeping = true;
            tasks.every("tombstone-sweeps", Duration.ZERO, EVERY, () -> sweeps.run(led.values()));
        }
    }

    /** Returns null unless this broker leads the partition, and the shard has applied the topic's write mode. */
    private @Nullable LedPartition lead(LinkEntry link, Topic topic, int number) {
        Shard shard = core.partitions().replica(topic.partitions().get(number).shard());
        if (shard == null || !shard.leadership().leading()) {
            return null;
        }
        PartitionId id = new PartitionId(topic.id(), number);
        LedPartition known = led.get(id);
        if (known != null
                && known.isCurrent()
                && known.log().place().shard().equals(shard)
                && known.log().version() == topic.mode().version()) {
            return new LedPartition(link, topic, known.log(), known.term(), known.copy());
        }
        try {
            long term = shard.leadership().term();
            MirrorStatus status = shard.mirrors().status(id);
            if (status.mode() != WriteMode.MIRROR
                    || status.version() != topic.mode().version()) {
                return null;
            }
            ShardPartition log =
                    new ShardPartition(new Place(topic, id, shard), status.version(), core.appends(), tenant(link));
            PartitionCopy copy = new PartitionCopy(
                    log.place().resource(),
                    PartitionOrigin.of(Objects.requireNonNull(topic.mirror()), number),
                    log,
                    status.progress(),
                    core.topics().configs().maxBatchBytes(),
                    time);
            return new LedPartition(link, topic, log, term, copy);
        } catch (FaultException e) {
            return null; // the partition is being created or moved
        }
    }

    private Tenant tenant(LinkEntry link) {
        return core.admission().tenant(Caller.BROKER.in(link.namespace()));
    }

    private void assign(List<LedPartition> copied) {
        Map<LinkEntry, List<PartitionCopy>> byLink = new HashMap<>();
        copied.forEach(partition -> byLink.computeIfAbsent(partition.link(), any -> new ArrayList<>())
                .add(partition.copy()));
        running.values().removeIf(one -> {
            boolean isUnused = byLink.keySet().stream()
                    .noneMatch(link -> link.name().equals(one.link().name()) && one.serves(link));
            if (isUnused) {
                one.fetcher().close();
            }
            return isUnused;
        });
        byLink.forEach((link, copies) -> running.computeIfAbsent(link.name(), name -> start(link))
                .fetcher()
                .assign(copies));
    }

    private Running start(LinkEntry link) {
        Throttle throttle = tenant(link).newWriteThrottle();
        return new Running(link, new MirrorFetcher(link.name(), sources.apply(link), throttle, time::nanos).start());
    }

    @Override
    public void close() {
        synchronized (this) {
            sweeps.stop();
            tasks.interrupt();
            assign(List.of());
        }
        if (!tasks.awaitEnd(CLOSE_TIMEOUT)) {
            LOG.warn("Mirroring did not stop within {}", CLOSE_TIMEOUT);
        }
    }
}
