package io.millrace.mirror.model;

import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.reassign.model.SteppedCluster;
import io.millrace.replication.TestBatches;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.StorePositions;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import io.millrace.replication.state.ShardCommand.TrimPartition;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.transaction.TransactionCommand.MarkersWritten;
import io.millrace.replication.state.transaction.TransactionCommand.WriteMarkers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;

/**
 * The clients and the fetchers that write to the partition. Their requests are delayed, reordered and lost, and fetchers of
 * earlier phases continue to run.
 */
final class PartitionWriters {
    /** The state of the partition after its last entry. */
    MirrorInvariants.State seen;

    /** Whether the group commits here before the promotion. */
    boolean hasMovedEarly;

    private final Random random;
    private final SteppedCluster cluster;
    private final SourceSite site;
    private final MirrorInvariants invariants;
    private final PartitionId id;
    private final List<Consumer<Shard>> network = new ArrayList<>();
    private final List<Fetcher> fetchers = new ArrayList<>();
    private final List<WriteMarkers> openTransactions = new ArrayList<>();
    private int transactions;

    PartitionWriters(
            Random random,
            SteppedCluster cluster,
            SourceSite site,
            MirrorInvariants invariants,
            MirrorInvariants.State created) {
        this.random = random;
        this.cluster = cluster;
        this.site = site;
        this.invariants = invariants;
        this.seen = created;
        this.hasMovedEarly = random.nextInt(4) == 0;
        this.id = created.partition().id();
    }

    void step() {
        if (random.nextInt(4) > 0) {
            fetch();
        }
        if (random.nextInt(4) == 0) {
            write();
        }
        if (random.nextInt(3) > 0) {
            deliver();
        }
    }

    /** Returns one of the newest elements, usually the last one. */
    private <T> T recent(List<T> all) {
        return all.get(Math.max(0, all.size() - 1 - (random.nextInt(3) > 0 ? 0 : random.nextInt(4))));
    }

    private void send(ShardCommand<?> command) {
        network.add(shard -> {
            var _ = shard.execute(command, 0);
        });
    }

    private void send(NewBatch batch) {
        network.add(shard -> {
            var _ = shard.append(batch, 0);
        });
    }

    private void deliver() {
        for (int i = 0; i < 2 && !network.isEmpty(); i++) {
            Consumer<Shard> request = network.remove(random.nextInt(4) > 0 ? 0 : random.nextInt(network.size()));
            int fate = random.nextInt(20);
            if (fate > 1) {
                request.accept(cluster.shard(Partitions.shardOf(cluster.metadata.image(), id)).shard);
            } else if (fate == 1) {
                request.accept(cluster.shard(1 + random.nextInt(MirrorModel.SHARDS)).shard);
                network.add(request);
            }
        }
    }

    private void fetch() {
        boolean isCurrent = !fetchers.isEmpty()
                && fetchers.get(fetchers.size() - 1).version == seen.write().version();
        if (seen.write().isMirror() && !isCurrent) {
            fetchers.add(new Fetcher(site.log, seen.write().version()));
        }
        if (!fetchers.isEmpty()) { // the partition can be promoted before its first fetch
            recent(fetchers).step();
        }
    }

    private void write() {
        long end = seen.partition().logEnd();
        switch (random.nextInt(12)) {
            case 0, 1, 2 -> send(new NewBatch(id, TestBatches.plain("local"), NewBatch.ANY_END));
            case 3, 4 -> send(new NewBatch(id, TestBatches.by(ModelSource.PRODUCER, 0, 0, "local"), NewBatch.ANY_END));
            case 5, 6 -> {
                long producer = 100L + ++transactions;
                send(new NewBatch(id, TestBatches.transactional(producer, 0, 0, "k", "local"), NewBatch.ANY_END)
                        .in(new TransactionTag("t" + producer, 1)));
                openTransactions.add(new WriteMarkers(producer, 1, random.nextBoolean(), List.of(id)));
            }
            case 7, 8 -> List.copyOf(openTransactions).forEach(this::end);
            case 9 -> {
                long start = random.nextLong(end + 1);
                invariants.requestedStart = Math.max(invariants.requestedStart, start);
                send(new TrimPartition(id, start));
            }
            default -> {
                if (!seen.write().isMirror()) {
                    // This import of the former link is very late.
                    send(new ShardCommand.OnQueue(
                            id, id.topic(), new QueueChange.Import(site.queueMark / 2, List.of(), 0)));
                }
                if (hasMovedEarly || !seen.write().isMirror()) {
                    hasMovedEarly &= random.nextBoolean();
                    var position = new StoredPosition(id, end + random.nextInt(2), -1, "");
                    send(new StorePositions(MirrorInvariants.GROUP, 0, List.of(position)));
                }
            }
        }
    }

    private void end(WriteMarkers markers) {
        network.add(shard -> {
            var _ = shard.execute(markers, 0).thenAccept(outcome -> {
                if (outcome.result().equals(new MarkersWritten(true))) {
                    openTransactions.remove(markers);
                }
            });
        });
    }

    /** Copies one source under one version of the write mode, and never learns that either is outdated. */
    private final class Fetcher {
        private final ModelSource origin;
        private final long version;
        private long end = seen.partition().logEnd();

        Fetcher(ModelSource origin, long version) {
            this.origin = origin;
            this.version = version;
        }

        void step() {
            if (random.nextInt(6) == 0) {
                end = seen.partition().logEnd();
            }
            ByteBuffer batch = origin.next(end);
            if (batch == null) {
                if (!origin.equals(site.log) || !seen.write().isMirror()) {
                    origin.grow();
                }
            } else if (random.nextInt(15) == 0) {
                origin.trim();
                send(new TrimPartition(id, origin.start, version));
            } else {
                send(new NewBatch(id, batch, end).mirrored(version));
                end = ModelSource.header(batch).lastOffset() + 1;
            }
        }
    }
}
