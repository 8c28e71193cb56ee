package io.millrace.broker.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.cluster.Peer;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.BrokerEntries;
import io.millrace.broker.metadata.replica.MetadataLeadership;
import io.millrace.broker.metadata.replica.MetadataMachine;
import io.millrace.broker.metadata.replica.MetadataReplica;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.replication.Leadership;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.ReplicatedLog;
import io.millrace.storage.AppliedMark;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.index.IndexConfig;
import io.millrace.storage.index.IndexMemory;
import io.millrace.storage.index.PartitionIndexes;
import io.millrace.time.Time;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The metadata of a cluster with one data shard, on the replica of broker 1. The test decides who leads. */
public final class ElectedMetadata implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final IndexMemory memory = IndexMemory.small();
    private final MetadataView view = new MetadataView(() -> {});
    private final Log log = new Log();
    private final AtomicInteger forwarded = new AtomicInteger();
    private final List<Long> awaited = new CopyOnWriteArrayList<>();
    private final PartitionIndex index;
    private final MetadataMachine machine;
    private final MetadataReplica replica;

    /** Who leads after broker 1 was deposed. */
    public enum Successor {
        OTHER_BROKER,
        SAME_BROKER
    }

    public ElectedMetadata(Path directory, int brokers, int formats) {
        index = PartitionIndexes.open(directory.resolve("index"), IndexConfig.DEFAULT, memory, (what, cause) -> {
            throw new AssertionError(what, cause);
        });
        machine = new MetadataMachine(index, new MetadataMachine.Events() {
            @Override
            public void changed(ClusterImage image) {
                view.offer(image);
            }

            @Override
            public void leadershipChanged(Leadership leadership) {}
        });
        replica = new MetadataReplica(log, machine, index, Time.system(), TIMEOUT);
        BrokerEntries entries = admin().brokers();
        entries.form(
                new UUID(1, 1),
                List.of(
                        new ShardEntry(0, ShardEntry.Kind.METADATA, List.of(1)),
                        new ShardEntry(1, ShardEntry.Kind.DATA, List.of(1))));
        for (int id = 1; id <= brokers; id++) {
            entries.register(BrokerEntry.of(id, 1, "", "b" + id, 1, new Peer(id, 1, "b" + id, 2, 3, 4)));
        }
        if (formats > Formats.FIRST) {
            entries.raiseFormats(formats);
        }
    }

    /** Returns the metadata for the test's own changes. */
    public MetadataShard admin() {
        return MetadataShard.alone(view, replica, TIMEOUT, System::nanoTime);
    }

    /** Returns the metadata that a broker uses for requests. A controller must not change it. */
    public MetadataShard shared() {
        return MetadataShard.inCluster(
                view,
                entry -> {
                    forwarded.incrementAndGet();
                    return replica.change(entry);
                },
                Router.standalone(() -> ClusterImage.EMPTY, System::nanoTime),
                TIMEOUT,
                System::nanoTime);
    }

    public MetadataLeadership leadership() {
        return new MetadataLeadership(() -> replica, shared(), awaited::add);
    }

    public ClusterImage image() {
        return view.image();
    }

    /** Returns the versions for which a term has waited until the other brokers show them. */
    List<Long> awaited() {
        return awaited;
    }

    /** Starts the next term. */
    public void elect(Successor leader) {
        long term = log.leadership.term() + 1;
        log.leadership = leader == Successor.SAME_BROKER
                ? new Leadership(term, Leadership.Role.LEADING, RaftVoter.peerId(1, 1))
                : new Leadership(term, Leadership.Role.FOLLOWING, RaftVoter.peerId(2, 1));
    }

    /** Starts the next term when the next change has passed all checks of its caller, and leaves the replica's queue. */
    void electBeforeNextEntry(Successor leader) {
        log.successor.set(leader);
    }

    /**
     * Deposes a controller between its decision and its write, and checks that nothing is written. Then it checks that
     * the same work succeeds in a later term.
     *
     * @param work returns after its attempt to write
     */
    public <C extends Controller> void assertWritesOnlyInItsTerm(
            Successor successor, Function<MetadataTerm, C> create, Consumer<C> work, Predicate<ClusterImage> isDone) {
        try (ControllerRuntime<C> runtime = new ControllerRuntime<>(leadership(), create)) {
            Runnable task = runtime.task(work);
            ClusterImage before = image();
            assertThat(isDone).rejects(before);

            electBeforeNextEntry(successor);
            task.run();
            assertThat(log.successor.get())
                    .as("the election, if the controller has not tried to write")
                    .isNull();
            assertThat(image().version())
                    .as("the version after the deposed controller's work")
                    .isEqualTo(before.version());

            if (successor == Successor.OTHER_BROKER) {
                elect(Successor.SAME_BROKER);
            }
            task.run();
            assertThat(isDone).accepts(image());
            assertThat(forwarded).as("changes that were sent to any leader").hasValue(0);
        }
    }

    @Override
    public void close() {
        replica.close();
        index.close();
        memory.close();
    }

    /** Applies each entry at once, if it is proposed for the current term. */
    private final class Log implements ReplicatedLog<MetadataMachine.Applied> {
        private final AtomicReference<@Nullable Successor> successor = new AtomicReference<>();
        private volatile Leadership leadership = new Leadership(1, Leadership.Role.LEADING, RaftVoter.peerId(1, 1));

        @Override
        public synchronized CompletableFuture<MetadataMachine.Applied> propose(Proposal proposal) {
            if (!leadership.leading()
                    || proposal.term() != leadership.term()
                    || !machine.admits(proposal.term(), proposal.seq())) {
                return CompletableFuture.failedFuture(
                        Faults.failed(ErrorCode.NOT_LEADER, "shard/0", "The entry is not the next one."));
            }
            AppliedMark last = machine.applied();
            return CompletableFuture.completedFuture(
                    machine.apply(proposal.term(), last.raftIndex() + 1, proposal.body(), null, last.logEnd()));
        }

        @Override
        public Leadership leadership() {
            // Only this thread of the replica takes changes from the queue.
            Successor next =
                    Thread.currentThread().getName().equals("metadata-changes") ? successor.getAndSet(null) : null;
            if (next != null) {
                elect(next);
            }
            return leadership;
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
