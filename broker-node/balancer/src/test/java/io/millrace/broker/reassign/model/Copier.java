package io.millrace.broker.reassign.model;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.replication.TestBatches;
import io.millrace.replication.read.PositionReads;
import io.millrace.replication.read.TransactionReads;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.StorePositions;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.queue.PendingAcks;
import io.millrace.replication.state.row.Slots;
import io.millrace.replication.state.transaction.MarkerPlan;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.replication.state.transaction.TransactionCommand.AddParticipants;
import io.millrace.replication.state.transaction.TransactionCommand.CompleteTransaction;
import io.millrace.replication.state.transaction.TransactionCommand.InitTransactions;
import io.millrace.replication.state.transaction.TransactionCommand.MarkersWritten;
import io.millrace.replication.state.transaction.TransactionCommand.PrepareEnd;
import io.millrace.replication.state.transaction.TransactionCommand.PutPendingAcks;
import io.millrace.replication.state.transaction.TransactionCommand.PutPendingOffsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.UUID;

/** Writes one record, one offset and one ack in each transaction, and commits or aborts it. Also acts as its coordinator. */
final class Copier {
    private static final String ID = SimulatedCluster.NAMES.get(0);
    private static final PartitionId INPUT = new PartitionId(SimulatedCluster.MAIN, 0);
    private static final PartitionId OUTPUT = new PartitionId(SimulatedCluster.MAIN, 1);
    private static final UUID GROUP = new UUID(3, 0);

    private final SimulatedCluster cluster;
    private final Clients clients;
    private final List<String> committed = new ArrayList<>();
    private ProducerEpoch producer = new ProducerEpoch(2, (short) 0);

    Copier(SimulatedCluster cluster, Clients clients) {
        this.cluster = cluster;
        this.clients = clients;
        cluster.stepped(SimulatedCluster.owner(cluster.image(), Slots.of(ID)))
                .execute(new InitTransactions(ID, ProducerEpoch.NONE, 900_000, producer.producerId()));
        begin();
    }

    private void begin() {
        clients.readEverywhere(
                Clients.shardsOf(INPUT.topic()),
                shard -> new PositionReads(shard.groups(), shard.stored()).standings(GROUP),
                found -> {
                    Invariants.require(
                            found.stream()
                                            .flatMap(List::stream)
                                            .mapToLong(one -> one.position().offset())
                                            .sum()
                                    == committed.size(),
                            "a consumer would start at a wrong offset");
                    if (!cluster.isCalm()) {
                        clients.submit(
                                Slots.of(ID),
                                new AddParticipants(
                                        ID, producer, AddParticipants.Mode.BEGIN, List.of(INPUT, OUTPUT), 0),
                                added -> write(new TransactionTag(ID, added.number())));
                    }
                });
    }

    private void write(TransactionTag tag) {
        NewBatch batch = new NewBatch(
                        OUTPUT,
                        TestBatches.transactional(producer.producerId(), producer.epoch(), 0, "key", "" + tag.number()),
                        NewBatch.ANY_END)
                .in(tag);
        var offsets = new PutPendingOffsets(
                tag,
                producer,
                new StorePositions(GROUP, 0, List.of(new StoredPosition(INPUT, committed.size() + 1L, -1, ""))));
        var ack = new PutPendingAcks(
                tag, producer, INPUT, RandomRequests.QUEUE, List.of(new PendingAcks.Ack(tag.number() - 1, 1)));
        clients.send(INPUT, shard -> Clients.execute(shard, ack), stored -> {}, fault -> {});
        clients.retried(
                OUTPUT,
                shard -> shard.append(batch, 0),
                appended -> clients.submit(INPUT, offsets, stored -> decide(cluster.simulation.chance(70))));
    }

    private void decide(boolean commits) {
        var command = new PrepareEnd(ID, producer, commits, true, PrepareEnd.ANY_NUMBER, ProducerEpoch.NO_ID);
        clients.send(
                Slots.of(ID),
                shard -> Clients.execute(shard, command),
                decided -> recover(commits),
                fault -> recover(commits));
    }

    private void recover(boolean commits) {
        clients.read(
                Slots.of(ID),
                shard -> Objects.requireNonNull(shard.transactions().describe(ID)),
                stored -> {
                    if (stored.transaction().state().isPrepared()) {
                        writeMarkers(stored);
                    } else {
                        decide(commits);
                    }
                });
    }

    private void writeMarkers(TransactionReads.Described stored) {
        ClusterImage known = cluster.staleImage();
        MarkerPlan plan = MarkerPlan.of(
                stored.transaction(),
                stored.participants(),
                known.version(),
                id -> OptionalInt.of(SimulatedCluster.owner(known, id)));
        clients.everywhere(
                any -> plan.commands().keySet(),
                shard -> Objects.requireNonNull(plan.commands().get(shard)).get(0),
                results -> {
                    if (results.stream().allMatch(MarkersWritten::isComplete)) {
                        complete(stored.transaction());
                    } else {
                        writeMarkers(stored);
                    }
                });
    }

    private void complete(Transaction prepared) {
        if (prepared.state() == Transaction.State.PREPARE_COMMIT) {
            committed.add("" + prepared.last().number());
        }
        producer = prepared.current();
        clients.submit(
                Slots.of(ID),
                new CompleteTransaction(
                        ID, producer.producerId(), prepared.last().number()),
                done -> begin());
    }

    void checkAtRest() {
        Invariants.require(
                cluster.values(OUTPUT).equals(committed), "the output differs from the committed transactions");
        for (int id : SimulatedCluster.SHARDS) {
            Invariants.require(
                    cluster.shard(id).transactions().participations(null, 100).stream()
                            .noneMatch(row -> row.state().isOpen()),
                    "a transaction hangs");
        }
    }
}
