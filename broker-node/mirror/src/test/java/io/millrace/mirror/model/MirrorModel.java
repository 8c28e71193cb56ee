package io.millrace.mirror.model;

import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.link.Mirror;
import io.millrace.broker.metadata.link.TopicMode;
import io.millrace.broker.metadata.mirror.MirrorCommands;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.reassign.model.SteppedBroker;
import io.millrace.broker.reassign.model.SteppedCluster;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.mirror.Mirroring;
import io.millrace.protocol.Faults;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.write.SteppedShard;
import io.millrace.testing.Simulation;
import io.millrace.v1.PromoteTopicsRequest;
import io.millrace.v1.PromoteTopicsResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The real control of a link on three brokers. An operator promotes its topic, makes it read-only and fails back. Meanwhile
 * leaders change, brokers crash, the partition moves between shards, and clients write at both sites.
 */
final class MirrorModel implements SteppedCluster.Observer {
    static final int SHARDS = 2;

    private static final LinkEntry LINK = new LinkEntry(
            "old", "simulated", SourceSite.CLUSTER, Namespace.DEFAULT, List.of("*"), List.of("*"), "", false);
    private static final Path SOURCES = Path.of("src/test/resources/sources");
    private static final Duration TICK = Duration.ofMillis(100);
    private static final int FAULTY_TICKS = 900;
    private static final int MAX_TICKS = 5_000;

    /** A topic stays writable for longer than a response of the source can take. */
    private static final int WRITABLE_TICKS = 35;

    final Simulation simulation;

    private final SteppedCluster cluster;
    private final SourceSite site;
    private final MirrorInvariants invariants = new MirrorInvariants();
    private final DecisionInvariants decisions;
    private final Map<Integer, LinkBroker> brokers = new HashMap<>();
    private @Nullable Topic topic;
    private @Nullable PartitionWriters writers;

    /** The process that executes the operator's command, or null if there is none. */
    private @Nullable SteppedBroker busy;

    /** The offset up to which the other site copies the promoted topic before it takes over. */
    private long copiedBackEnd;

    private int tick;
    private int promotionTick;
    private int failbacks;

    MirrorModel(long seed) {
        simulation = new Simulation(seed);
        site = new SourceSite(simulation, seed % 5 == 4);
        decisions = new DecisionInvariants(site);
        cluster = new SteppedCluster(simulation, SHARDS, this);
    }

    /** Returns the first violation of a run; empty: there is none. */
    static String failure(long seed) {
        try {
            var _ = new MirrorModel(seed).run();
            return "";
        } catch (AssertionError e) {
            return String.valueOf(e.getMessage());
        } catch (IllegalStateException e) {
            return "APPLY: " + e.getMessage();
        }
    }

    /** Returns how often the partition became a mirror again. */
    long run() {
        try (cluster) {
            start();
            cluster.setFaultPercent(simulation.oneOf(List.of(0, 1, 2, 5)));
            while (hasFaults() && !(isWritable() && !mayFailBack())) {
                disturb();
                advance();
            }
            cluster.setFaultPercent(0);
            while (!isWritable()) {
                MirrorInvariants.check(tick < MAX_TICKS, "PROGRESS: the topic never becomes writable");
                advance();
            }
            return failbacks;
        }
    }

    private void start() {
        QualifiedName group = Namespace.DEFAULT.qualify(SourceSite.GROUP);
        cluster.shard(cluster.metadata.image().homeShard(group))
                .execute(new ShardCommand.CreateGroup(group.key(), MirrorInvariants.GROUP));
        IntStream.rangeClosed(1, SHARDS).forEach(id -> cluster.shard(id).afterEntry(() -> observe(cluster.shard(id))));
        cluster.metadata.onCommit(this::observe);
        cluster.metadata.admin().changeMirrors(MirrorCommands.putLink(LINK, null));
        cluster.start();
    }

    @Override
    public void started(SteppedBroker broker) {
        brokers.put(broker.member.id(), LinkBroker.start(simulation, broker, cluster.metrics, SOURCES, options -> {
            MetadataTerm term = broker.member.leadership().currentTerm();
            if (term == null) {
                throw Faults.failed(ErrorCode.SOURCE_UNAVAILABLE, "", "The source refused the connection.");
            }
            return new SourceConnection(simulation, cluster.network.tasks(), site, this::hasFaults, term.number());
        }));
    }

    @Override
    public void applied(CommandResult result) {
        decisions.applied(result);
    }

    private boolean hasFaults() {
        return tick < FAULTY_TICKS;
    }

    private boolean mayFailBack() {
        return hasFaults() && !site.isKafka && !site.isHidden;
    }

    private boolean isWritable() {
        return topic != null
                && topic.mode().is(Mirror.State.PROMOTED)
                && !topic.mode().readOnly()
                && !topic.isPending()
                && tick > promotionTick + WRITABLE_TICKS;
    }

    private void advance() {
        tick++;
        site.step();
        if (writers != null && topic != null) {
            writers.step();
            takeOver(topic, writers.seen.partition());
            if ((busy == null || !busy.node.isAlive()) && simulation.chance(10)) {
                operate(topic, writers);
            }
        }
        cluster.tick(TICK);
    }

    private void disturb() {
        int action = simulation.below(1_000);
        if (action < 8) {
            cluster.elect(1 + simulation.below(SHARDS), 0);
        } else if (action < 18) {
            cluster.electController();
        } else if (action < 20) {
            cluster.restart();
        } else if (action < 22) {
            // A change of the link replaces its worker within the term.
            LinkEntry link =
                    Objects.requireNonNull(cluster.metadata.image().links().get(LINK.name()));
            cluster.metadata.admin().changeMirrors(MirrorCommands.putLink(link.withPaused(true), link));
            simulation.after(
                    Simulation.SECONDS,
                    () -> cluster.metadata.admin().changeMirrors(MirrorCommands.putLink(LINK, LINK.withPaused(true))));
        } else if (action < 27 && topic != null) {
            int source = Partitions.shardOf(topic, 0);
            var move = new Reassignment.Request(
                    source,
                    source % SHARDS + 1,
                    List.of(new PartitionId(topic.id(), 0)),
                    List.of(),
                    Reassignment.Reason.MANUAL);
            var _ = ItemResult.attempt(() -> cluster.metadata.admin().scale().begin(move));
        }
    }

    /** Unlike a real site, the other one may also claim the records of open transactions, so that the shard must refuse. */
    private void takeOver(Topic now, Partition stored) {
        if (now.mode().readOnly()) {
            long end = Math.min(copiedBackEnd, stored.logEnd());
            decisions.sharedEnd = Math.max(decisions.sharedEnd, end);
            site.takeover = new SourceSite.Takeover(
                    IdBytes.text(Objects.requireNonNull(cluster.metadata.image().clusterId())),
                    now.id(),
                    now.partitions().get(0).epochBase() + 100_000,
                    end);
        }
    }

    private void operate(Topic now, PartitionWriters clients) {
        TopicMode mode = now.mode();
        var request = PromoteTopicsRequest.newBuilder().setLink(LINK.name()).addTopics(now.name());
        if (mode.is(Mirror.State.FAILED) || (mode.isMirroring() && hasFaults() && simulation.chance(4))) {
            command(mirroring -> mirroring.failOver(request.build()));
        } else if (mode.isMirroring()) {
            // A group that has committed here may be behind the source.
            request.setAcceptDifferences(clients.seen.position() != null
                    && !MirrorInvariants.isMirrored(clients.seen.position())
                    && simulation.chance(20));
            decisions.acceptsDifferences |= request.getAcceptDifferences();
            command(mirroring -> mirroring.promote(request.build()));
        } else if (mode.readOnly() ? simulation.chance(5) : isWritable() && mayFailBack()) {
            command(mirroring -> mirroring
                    .services()
                    .topics()
                    .setReadOnly(
                            Caller.BROKER,
                            now.name(),
                            !mode.readOnly(),
                            mirroring.services().deadline()));
        }
    }

    /** Runs a command at any broker. If it takes long, the operator sends the next one meanwhile. */
    private void command(Function<Mirroring, Object> command) {
        LinkBroker chosen =
                Objects.requireNonNull(brokers.get(cluster.anyBroker().member.id()));
        busy = chosen.broker();
        CompletableFuture<Boolean> waited = chosen.broker().node.after(6 * Simulation.SECONDS);
        var _ = waited.thenRun(() -> busy = null);
        chosen.broker().node.pool().execute(() -> {
            try {
                if (command.apply(chosen.mirroring()) instanceof PromoteTopicsResponse response) {
                    simulation.log("blockers:", response.getBlockersList());
                }
            } catch (FaultException e) {
                simulation.log("a command fails:", e.fault().message());
            }
            waited.complete(true);
        });
    }

    private void observe(ClusterImage image) {
        Topic before = topic;
        Topic now = image.topic(LINK.target(SourceSite.TOPIC));
        topic = now;
        if (before != null && now != null && writers != null) {
            Shard owner = cluster.shard(Partitions.shardOf(now, 0)).shard;
            decisions.changed(
                    before.mode(), now, writers.seen, owner.reassignments().isFenced(new PartitionId(now.id(), 0)));
            if (before.mode().isMirrored() && now.mode().isPromoting()) {
                promotionTick = tick;
                copiedBackEnd = simulation.chance(15) ? writers.seen.partition().logEnd() : Long.MAX_VALUE;
            }
        }
    }

    private void observe(SteppedShard shard) {
        Topic known = topic;
        Partition partition = known == null ? null : shard.shard.table().get(new PartitionId(known.id(), 0));
        if (known == null || partition == null) {
            return;
        }
        MirrorInvariants.State now = MirrorInvariants.State.of(shard, partition, known.id());
        if (writers == null) {
            writers = new PartitionWriters(
                    new Random(simulation.below(Integer.MAX_VALUE)), cluster, site, invariants, now);
        }
        MirrorInvariants.State seen = writers.seen;
        invariants.checkBatches(
                seen,
                now,
                shard,
                site.log,
                known.partitions().get(0).epochBase()
                        + (int) shard.shard.leadership().term());
        invariants.checkState(seen, now, site.log, known.mode().isFailover());
        decisions.stored(seen, now);
        if (now.write().isMirror() && !seen.write().isMirror()) {
            site.continueAfter(partition);
            writers.hasMovedEarly = simulation.chance(30);
            failbacks++;
        }
        writers.seen = now;
    }
}
