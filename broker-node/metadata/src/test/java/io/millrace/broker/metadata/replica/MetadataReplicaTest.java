package io.millrace.broker.metadata.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.CommandList;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.RaiseFormats;
import io.millrace.internal.v1.TakeProducerIds;
import io.millrace.replication.Leadership;
import io.millrace.replication.ReplicatedLog;
import io.millrace.replication.local.LocalReplicatedLog;
import io.millrace.storage.ShardLog;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.storage.log.LogConfig;
import io.millrace.storage.log.ShardLogs;
import io.millrace.testing.ManualTime;
import io.millrace.time.Time;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MetadataReplicaTest {
    private static final int CHANGES = 8;

    @TempDir
    Path directory;

    private final MemoryPartitionIndex index = new MemoryPartitionIndex();
    private final MetadataMachine machine = new MetadataMachine(index, new MetadataMachine.Events() {
        @Override
        public void changed(ClusterImage image) {}

        @Override
        public void leadershipChanged(Leadership leadership) {}
    });

    /** A broker that missed the upgrade may not know lists. */
    @Test
    void belowTheOldestFormatsEachChangeHasAnEntryAndAllWaitForTheDisksTogether() throws Exception {
        write(false, CHANGES);
    }

    /** The reconciler confirms pending topics in lists, also while the broker waits to raise the formats. */
    @Test
    void belowTheOldestFormatsEachCommandOfAListHasAnEntry() {
        try (ShardLog files = files();
                MetadataReplica replica = new MetadataReplica(
                        LocalReplicatedLog.open(files, machine, 1, LocalReplicatedLog.Hook.NONE),
                        machine,
                        index,
                        Time.system(),
                        Duration.ofSeconds(20))) {
            MetadataChange change = replica.change(MetadataEntry.newBuilder()
                    .setList(CommandList.newBuilder().addCommands(takeId()).addCommands(takeId())));

            assertThat(change.refusals()).containsExactly(Optional.empty(), Optional.empty());
            assertThat(index.applied().raftIndex()).isEqualTo(2);
        }
    }

    @Test
    void changesThatWaitShareAnEntry() throws Exception {
        write(true, 1);
        assertThat(index.applied().raftIndex())
                .as("formats, the first change, all others")
                .isEqualTo(3);
    }

    /** Else a client that declares an existing queue would be told that there is none. */
    @Test
    void aSharedChangeIsRefusedOnlyWhenTheBrokerShowsTheCause() throws Exception {
        MetadataView view = new MetadataView(() -> {});
        ExecutorService calls = Executors.newSingleThreadExecutor();
        Duration timeout = Duration.ofSeconds(20);
        try (ShardLog files = files();
                MetadataReplica replica = new MetadataReplica(
                        LocalReplicatedLog.open(files, machine, 1, LocalReplicatedLog.Hook.NONE),
                        machine,
                        index,
                        Time.system(),
                        timeout)) {
            replica.change(MetadataEntry.newBuilder()
                    .setRaiseFormats(RaiseFormats.newBuilder().setFormats(Formats.NEWEST)));
            SharedChanges changes =
                    new SharedChanges(MetadataShard.alone(view, replica, timeout, System::nanoTime), calls);

            CompletableFuture<MetadataChange> refused = changes.declare(
                    ClusterImageTest.topic(1, "two", 2),
                    new QueueEntry(new UUID(3, 1), "work", QueueEntry.State.LIVE, true, QueueEntry.Settings.DEFAULT));
            await().until(() -> index.applied().raftIndex() == 2);
            await().during(Duration.ofMillis(100)).until(() -> !refused.isDone());
            view.offer(replica.image());

            assertThat(refused).failsWithin(timeout).withThrowableThat().withCauseInstanceOf(FaultException.class);
        } finally {
            calls.shutdownNow();
        }
    }

    /** Each of two decisions is valid alone, but not after the other. */
    @Test
    void aPlacementDecisionIsMadeAgainIfAnotherWasFirst() {
        MetadataView view = new MetadataView(() -> {});
        Duration timeout = Duration.ofSeconds(20);
        MetadataMachine shown = new MetadataMachine(index, new MetadataMachine.Events() {
            @Override
            public void changed(ClusterImage image) {
                view.offer(image);
            }

            @Override
            public void leadershipChanged(Leadership leadership) {}
        });
        try (ShardLog files = files();
                MetadataReplica replica = new MetadataReplica(
                        LocalReplicatedLog.open(files, shown, 1, LocalReplicatedLog.Hook.NONE),
                        shown,
                        index,
                        Time.system(),
                        timeout)) {
            MetadataShard metadata = MetadataShard.alone(view, replica, timeout, System::nanoTime);
            BrokerEntries brokers = metadata.brokers();
            brokers.form(new UUID(1, 1), List.of(new ShardEntry(1, ShardEntry.Kind.DATA, List.of(1))));
            for (int id = 1; id <= 3; id++) {
                brokers.register(BrokerEntry.of(id, 1, "", "host", id, null));
            }
            brokers.raiseFormats(Formats.NEWEST);
            PlacementUpdate outdated = PlacementUpdate.of(metadata.image())
                    .withState(1, BrokerEntry.State.DRAINING)
                    .withReplicas(Map.of(1, List.of(2)));
            PlacementUpdate first = PlacementUpdate.of(metadata.image()).withState(2, BrokerEntry.State.DRAINING);
            var _ = metadata.takeProducerIds(1); // other changes are no conflict
            List<ClusterImage> seen = new ArrayList<>();

            brokers.update(image -> {
                seen.add(image);
                if (seen.size() == 1) {
                    assertThat(brokers.commit(first)).isTrue();
                    return outdated;
                }
                return PlacementUpdate.of(image)
                        .withState(1, BrokerEntry.State.DRAINING)
                        .withReplicas(Map.of(1, List.of(3)));
            });

            assertThat(seen).hasSize(2);
            assertThat(brokers.commit(outdated)).isFalse();
            assertThat(metadata.image().shards().values())
                    .extracting(ShardEntry::replicas)
                    .containsExactly(List.of(3));
        }
    }

    private ShardLog files() {
        return ShardLogs.open(
                directory,
                LogConfig.DEFAULT.withSizes(1 << 20, 64 << 10, 256 << 10),
                DiskFiles.buffered(),
                (what, cause) -> {
                    throw new AssertionError(what, cause);
                },
                index.applied().logEnd());
    }

    private void write(boolean areShared, int expectedAtOnce) throws Exception {
        ExecutorService callers = Executors.newFixedThreadPool(CHANGES);
        ManualTime time = new ManualTime();
        try (ShardLog files = files();
                SlowLog log = new SlowLog(LocalReplicatedLog.open(files, machine, 1, LocalReplicatedLog.Hook.NONE));
                MetadataReplica replica =
                        new MetadataReplica(log, machine, index, Time.of(time, time), Duration.ofSeconds(20))) {
            if (areShared) {
                var _ = log.log
                        .propose(new ReplicatedLog.Proposal(
                                1,
                                0,
                                MetadataEntry.newBuilder()
                                        .setFormat(1)
                                        .setRaiseFormats(
                                                RaiseFormats.newBuilder().setFormats(Formats.NEWEST))
                                        .build()
                                        .toByteArray(),
                                0,
                                List.of()))
                        .join();
            }
            List<Future<MetadataChange>> changes = new ArrayList<>();
            for (int i = 0; i < CHANGES; i++) {
                changes.add(callers.submit(() -> replica.change(takeId())));
                if (i == 0) {
                    await().untilAtomic(log.proposed, org.hamcrest.Matchers.equalTo(1));
                }
            }
            await().untilAtomic(log.proposed, org.hamcrest.Matchers.equalTo(expectedAtOnce));
            if (areShared) {
                await().until(() -> replica.waiting() == CHANGES - 1);
            }
            assertThat(changes).noneMatch(Future::isDone);
            log.disk.complete(null);
            List<Long> ids = new ArrayList<>();
            for (Future<MetadataChange> each : changes) {
                ids.add(each.get().producerIds());
            }
            assertThat(ids).as("each has its own").doesNotHaveDuplicates();
        } finally {
            callers.shutdownNow();
        }
    }

    private static MetadataEntry.Builder takeId() {
        return MetadataEntry.newBuilder()
                .setTakeProducerIds(TakeProducerIds.newBuilder().setCount(1));
    }

    /** Answers nothing before {@link #disk} is done. */
    private record SlowLog(
            ReplicatedLog<MetadataMachine.Applied> log, AtomicInteger proposed, CompletableFuture<Void> disk)
            implements ReplicatedLog<MetadataMachine.Applied> {
        private SlowLog(ReplicatedLog<MetadataMachine.Applied> log) {
            this(log, new AtomicInteger(), new CompletableFuture<>());
        }

        @Override
        public CompletableFuture<MetadataMachine.Applied> propose(Proposal proposal) {
            CompletableFuture<MetadataMachine.Applied> applied = log.propose(proposal);
            proposed.incrementAndGet();
            return disk.thenCompose(done -> applied);
        }

        @Override
        public Leadership leadership() {
            return log.leadership();
        }

        @Override
        public long firstIndex() {
            return log.firstIndex();
        }

        @Override
        public long payloadFloor() {
            return log.payloadFloor();
        }

        @Override
        public void checkpointed(long raftIndex) {
            log.checkpointed(raftIndex);
        }

        @Override
        public void close() {
            log.close();
        }
    }
}
