package io.millrace.broker.metadata.replica;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.leader.CallClock;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.SimulatedNetwork;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.protocol.Faults;
import io.millrace.replication.Leadership;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.ReplicatedLog;
import io.millrace.replication.ReplicatedLog.Proposal;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.testing.SimulatedThread;
import io.millrace.testing.Simulation;
import io.millrace.time.Time;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The metadata shard of a {@link SimulatedNetwork}. Each broker has a real {@link MetadataReplica} and
 * {@link MetadataShard}; only Raft is simulated. Views lag, commits time out, and a deposed leader learns of its
 * successor late.
 */
public final class SimulatedMetadata {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final long MAX_DELAY_NANOS = 2 * Simulation.MILLIS;
    private static final long MAX_LATE_NANOS = 8 * Simulation.SECONDS;

    private final Simulation simulation;
    private final SimulatedNetwork network;
    private final Map<Integer, Member> members = new TreeMap<>();
    private final List<ReplicatedLog.Proposal> entries = new ArrayList<>();
    private final MetadataView committed = new MetadataView(() -> {});
    private final List<Consumer<ClusterImage>> listeners = new ArrayList<>();
    private @Nullable Member leader;
    private long term;
    private int faultPercent;

    public SimulatedMetadata(Simulation simulation, SimulatedNetwork network) {
        this.simulation = simulation;
        this.network = network;
    }

    /** Returns the metadata of a copy of the data directories, without any running broker. */
    public SimulatedMetadata copy(SimulatedNetwork otherNetwork) {
        SimulatedMetadata copy = new SimulatedMetadata(simulation, otherNetwork);
        copy.entries.addAll(entries);
        copy.committed.offer(image());
        copy.term = term;
        return copy;
    }

    /** Forms a cluster with the newest formats. Brokers and data shards are numbered from 1. */
    public void form(int brokers, int dataShards) {
        form(new UUID(1, 1), brokers, dataShards, Formats.NEWEST);
    }

    public void form(UUID clusterId, int brokers, int dataShards, int formats) {
        List<Integer> ids = IntStream.rangeClosed(1, brokers).boxed().toList();
        BrokerEntries changes = admin().brokers();
        changes.form(
                clusterId,
                IntStream.rangeClosed(0, dataShards)
                        .mapToObj(id ->
                                new ShardEntry(id, id == 0 ? ShardEntry.Kind.METADATA : ShardEntry.Kind.DATA, ids))
                        .toList());
        for (int id : ids) {
            changes.register(BrokerEntry.of(id, 1, "", "b" + id, 1, new Peer(id, 1, "b" + id, 2, 3, 4)));
        }
        changes.raiseFormats(formats);
    }

    /** Returns the committed image. */
    public ClusterImage image() {
        return committed.image();
    }

    /** Adds a listener that receives each new image when it is committed. */
    public void onCommit(Consumer<ClusterImage> listener) {
        listeners.add(listener);
    }

    /** Returns the metadata for the test's own changes. They are committed at once, even without a leader. */
    public MetadataShard admin() {
        CallClock clock = simulation::nanos;
        return MetadataShard.inCluster(committed, this::change, Router.standalone(this::image, clock), TIMEOUT, clock)
                .changedBy(this::change, (entry, fingerprint, deadline) -> change(entry));
    }

    /** Sets the probability that a commit or a broker's view stalls for seconds. */
    public void setFaultPercent(int percent) {
        faultPercent = percent;
    }

    /** Holds back the next proposals of the leader. */
    public void stallCommits(long nanos) {
        leader().log.replication.pause(nanos);
    }

    /** Starts the process of a broker as a follower, and crashes its previous one. */
    public Member start(int broker, LeaderTable leaders) {
        Member member = new Member(broker, leaders);
        members.put(broker, member);
        if (leader != null) {
            leaders.announced(0, term, leader.id);
        }
        return member;
    }

    /** Returns the newest process of a broker. */
    public Member member(int broker) {
        return Objects.requireNonNull(members.get(broker));
    }

    /** Returns the process that was elected last. It may have crashed since. */
    public Member leader() {
        return Objects.requireNonNull(leader);
    }

    /** Starts the next term. Some of the former leader's open proposals are committed, and it never learns which. */
    public void elect(int broker) {
        Member former = leader;
        Member next = member(broker);
        long nextTerm = ++term;
        simulation.log("broker", broker, "leads the metadata in term", nextTerm);
        if (former != null) {
            former.log.open.stream()
                    .limit(simulation.below(former.log.open.size() + 1))
                    .forEach(open -> commit(open.proposal()));
        }
        leader = next;
        next.log.catchUp();
        next.log.learn(nextTerm, broker);
        for (Member member : members.values()) {
            long maxNanos = member.equals(former) && simulation.chance(50) ? MAX_LATE_NANOS : MAX_DELAY_NANOS;
            simulation.after(simulation.between(1, maxNanos), () -> member.log.learn(nextTerm, broker));
        }
    }

    /** Commits a change at once, and throws its refusal. */
    public MetadataChange change(MetadataEntry.Builder entry) {
        byte[] body = entry.setFormat(EntryDecision.FORMAT).build().toByteArray();
        List<ClusterImage.Outcome> outcomes = commit(new ReplicatedLog.Proposal(term, 0, body, 0, List.of()));
        if (leader != null) {
            leader.log.catchUp();
        }
        List<Optional<Fault>> refusals = outcomes.stream()
                .map(outcome -> Optional.ofNullable(
                        outcome instanceof ClusterImage.Outcome.Refused refused ? refused.fault() : null))
                .toList();
        if (entry.hasList()) {
            return new MetadataChange(image().version(), -1, refusals);
        }
        if (refusals.get(0).isPresent()) {
            throw refusals.get(0).orElseThrow().asException();
        }
        return new MetadataChange(
                image().version(),
                outcomes.get(0) instanceof ClusterImage.Outcome.Changed changed ? changed.producerIds() : -1);
    }

    @CanIgnoreReturnValue
    private List<ClusterImage.Outcome> commit(ReplicatedLog.Proposal proposal) {
        EntryDecision.Decided decided = EntryDecision.decide(image(), proposal.body());
        ClusterImage image = decided.image();
        entries.add(proposal);
        if (image.version() != image().version()) {
            committed.offer(image);
            listeners.forEach(listener -> listener.accept(image));
            members.values().forEach(member -> send(member.updates, () -> member.view.offer(image)));
        }
        return decided.outcomes();
    }

    private void send(SimulatedThread connection, Runnable arrival) {
        if (simulation.chance(faultPercent)) {
            connection.pause(simulation.between(1, MAX_LATE_NANOS));
        }
        connection.execute(arrival);
    }

    /** One process of a broker. */
    public final class Member {
        private final int id;
        private final LeaderTable leaders;
        private final MetadataView view = new MetadataView(() -> {});
        private final SimulatedNetwork.Node node;
        private final SimulatedThread updates;
        private final Log log;
        private final MetadataLeadership leadership;

        private Member(int id, LeaderTable leaders) {
            this.id = id;
            this.leaders = leaders;
            view.offer(image());
            node = network.start(id, leaders, view::image);
            updates = newThread();
            log = new Log(this);
            MetadataReplica replica = new MetadataReplica(
                    log, log.machine, log.index, Time.of(simulation::instant, node), TIMEOUT, node, newThread());
            leadership = new MetadataLeadership(
                    () -> replica,
                    MetadataShard.inCluster(view, replica::change, node.router(), TIMEOUT, node),
                    version -> {});
            node.router().handlers().register(PeerServiceGrpc.getChangeMetadataMethod(), (request, deadline) -> {
                MetadataEntry.Builder entry = request.getEntry().toBuilder();
                MetadataChange change = request.hasPlacementFingerprint()
                        ? replica.changePlacement(entry, request.getPlacementFingerprint())
                        : replica.change(entry);
                return change.encode(new FaultCodec(id));
            });
        }

        private SimulatedThread newThread() {
            return new SimulatedThread(simulation, MAX_DELAY_NANOS, node::isAlive);
        }

        public int id() {
            return id;
        }

        public SimulatedNetwork.Node node() {
            return node;
        }

        public MetadataView view() {
            return view;
        }

        /** Returns the metadata whose changes go to any leader. */
        public MetadataShard metadata() {
            return leadership.metadata();
        }

        public MetadataLeadership leadership() {
            return leadership;
        }
    }

    private record Open(ReplicatedLog.Proposal proposal, CompletableFuture<MetadataMachine.Applied> result) {}

    /** The Raft log of one process. To save time, it applies entries only while it leads. */
    private final class Log implements ReplicatedLog<MetadataMachine.Applied> {
        private final Member member;
        private final SimulatedThread replication;
        private final PartitionIndex index = new MemoryPartitionIndex();
        private final MetadataMachine machine;
        private final Deque<Open> open = new ArrayDeque<>();
        private Leadership known = Leadership.none(term);
        private int applied;

        Log(Member member) {
            this.member = member;
            replication = member.newThread();
            machine = new MetadataMachine(index, new MetadataMachine.Events() {
                @Override
                public void changed(ClusterImage image) {
                    member.view.offer(image);
                }

                @Override
                public void leadershipChanged(Leadership leadership) {}
            });
        }

        @Override
        public CompletableFuture<MetadataMachine.Applied> propose(Proposal proposal) {
            Open added = new Open(proposal, new CompletableFuture<>());
            open.add(added);
            send(replication, () -> {
                if (proposal.term() == term) {
                    commit(open.remove().proposal());
                    added.result().complete(applyNext());
                }
            });
            return added.result();
        }

        void catchUp() {
            while (applied < entries.size()) {
                var _ = applyNext();
            }
        }

        private MetadataMachine.Applied applyNext() {
            Proposal entry = entries.get(applied++);
            return machine.apply(
                    entry.term(), applied, entry.body(), null, machine.applied().logEnd());
        }

        void learn(long newTerm, int broker) {
            if (newTerm <= known.term() || !member.node.isAlive()) {
                return;
            }
            known = new Leadership(
                    newTerm,
                    broker == member.id ? Leadership.Role.LEADING : Leadership.Role.FOLLOWING,
                    RaftVoter.peerId(broker, 1));
            while (!open.isEmpty()) {
                open.remove()
                        .result()
                        .completeExceptionally(
                                Faults.unknown(ErrorCode.UNKNOWN_OUTCOME, "shard/0", "The leader was deposed."));
            }
            member.leaders.announced(0, newTerm, broker);
        }

        @Override
        public Leadership leadership() {
            return known;
        }

        @Override
        public long firstIndex() {
            return 0;
        }

        @Override
        public long payloadFloor() {
            return 0;
        }

        @Override
        public void checkpointed(long raftIndex) {}

        @Override
        public void close() {}
    }
}
