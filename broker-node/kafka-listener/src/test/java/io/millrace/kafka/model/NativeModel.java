package io.millrace.kafka.model;

import static io.millrace.kafka.model.ModelTopic.INPUT;
import static io.millrace.kafka.model.ModelTopic.NEW_OUTPUT;
import static io.millrace.kafka.model.ModelTopic.OUTPUT;
import static io.millrace.testing.Simulation.MILLIS;
import static io.millrace.testing.Simulation.SECONDS;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.produce.JointRequest;
import io.millrace.broker.produce.PlainRecords.Plain;
import io.millrace.broker.transaction.TransactionWrite;
import io.millrace.error.Effect;
import io.millrace.error.Fault;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.queue.OffsetRuns;
import io.millrace.replication.state.queue.PendingAcks;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.testing.Simulation;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/**
 * The native clients of a {@link TransactionModel}. Queue workers copy the input to one output, and a group copies it to
 * another. Leases expire at random, and several producers may use the same lease or claim.
 */
final class NativeModel implements TransactionModel.Workload {
    private static final UUID QUEUE = ModelTopic.QUEUE.id();
    private static final ModelGroup GROUP = ModelGroup.COPIERS;
    private static final int INPUTS = 1_000;

    private final TransactionModel model;
    private final Simulation simulation;
    private final ModelCluster cluster;
    private final int handle;
    private PendingAcks.Ack lastLease = new PendingAcks.Ack(0, 1);
    private long horizon;

    NativeModel(TransactionModel model) {
        this.model = model;
        this.simulation = model.simulation;
        this.cluster = model.cluster;
        this.handle = cluster.status(INPUT).handle();
        BatchBuilder inputs = new BatchBuilder(128);
        for (int i = 0; i < INPUTS; i++) {
            inputs.append(0, null, new byte[0]);
        }
        cluster.leader(INPUT.shard)
                .immediately(shard -> shard.append(INPUT.partition(), inputs.build(Compression.NONE), Long.MAX_VALUE)
                        .join());
        GROUP.createIn(cluster);
        cluster.execute(INPUT.shard, new ShardCommand.InitPosition(handle, GROUP.id(), 0));
        change(new QueueChange.Attach(true));
    }

    static String failure(long seed) {
        return new TransactionModel(seed).failure(NativeModel::new);
    }

    @Override
    public void startProducer() {
        Producer producer = new Producer(simulation.oneOf(List.of("a", "b", "c", "d")), simulation.chance(50));
        var _ = model.init(producer.id, ProducerEpoch.NONE).thenAccept(producer::next);
    }

    /** Returns the smaller number of inputs that the workers and the group have copied. */
    @Override
    public long checkAtRest() {
        OffsetRuns settled = cluster.shard(INPUT).queues().settled(INPUT.partition(), QUEUE, 0, INPUTS);
        unsettled().forEach(row -> settled.remove(row.offset(), row.offset() + 1));
        List<Long> acked =
                LongStream.range(0, INPUTS).filter(settled::contains).boxed().toList();
        List<Long> copied = model.checker.read(OUTPUT);
        simulation.check(copied.stream().sorted().toList().equals(acked), Invariant.ACKS, acked, "became", copied);
        return Math.min(acked.size(), model.checker.checkCopy(NEW_OUTPUT));
    }

    private List<QueueRecord> unsettled() {
        return cluster.shard(INPUT).queues().goingOn(INPUT.partition(), QUEUE, 0, Integer.MAX_VALUE);
    }

    private PendingAcks.Ack lease() {
        if (simulation.chance(25)) {
            return lastLease;
        }
        PendingAcks.Ack lease = unsettled().stream()
                .filter(row -> row.state() == QueueRecord.State.READY)
                .findFirst()
                .map(row -> new PendingAcks.Ack(row.offset(), row.attempt() + 1))
                .orElseGet(() -> new PendingAcks.Ack(horizon++, 1));
        change(new QueueChange.Lease(horizon, List.of(lease.offset()), List.of(), List.of()));
        QueueChange expiry = new QueueChange.Settle(
                List.of(QueueChange.Settlement.of(QueueChange.Kind.EXPIRE, lease.offset(), lease.attempt())), 0);
        simulation.after(simulation.between(0, 150 * MILLIS), () -> change(expiry));
        simulation.after(2 * SECONDS, () -> change(expiry));
        lastLease = lease;
        return lease;
    }

    private void change(QueueChange change) {
        cluster.execute(INPUT.shard, new ShardCommand.OnQueue(INPUT.partition(), QUEUE, change));
    }

    private TransactionWrite work(String transaction) {
        PendingAcks.Ack lease = lease();
        return new TransactionWrite(
                Map.of(OUTPUT.name(), copies(transaction, lease.offset(), lease.offset() + 1)),
                "",
                List.of(),
                List.of(new TransactionWrite.Ack(ModelTopic.QUEUE.name(), QUEUE, 0, lease.offset(), lease.attempt())));
    }

    /** Reads the position without a barrier, as a consumer does after an unknown outcome. */
    private TransactionWrite consume(String transaction) {
        if (simulation.chance(10)) {
            cluster.execute(
                    INPUT.shard,
                    new ShardCommand.ClaimPosition(handle, GROUP.id(), new UUID(4, simulation.nanos()), 0));
        }
        Position seen = Objects.requireNonNull(
                GROUP.positionIn(cluster.anyLeader(INPUT.shard).shard(INPUT.shard)));
        long end = seen.offset() + simulation.between(1, 3);
        return new TransactionWrite(
                Map.of(NEW_OUTPUT.name(), copies(transaction, seen.offset(), end)),
                GROUP.name(),
                List.of(new JointRequest.Commit(INPUT.name(), 0, seen.ownerEpoch(), seen.offset(), end, -1, "")),
                List.of());
    }

    /** The keys are so long that each record needs its own batch. */
    private static List<Plain> copies(String transaction, long from, long to) {
        byte[] key = new byte[ModelBroker.MAX_BATCH_BYTES / 2];
        return LongStream.range(from, to)
                .mapToObj(input -> new Plain(
                        key, TransactionChecker.value(transaction, input).getBytes(UTF_8), List.of(), null, 0))
                .toList();
    }

    /** Copies inputs until it is fenced. After a failure it aborts, and so learns the outcome. */
    private final class Producer {
        private final String id;
        private final boolean isWorker;

        Producer(String id, boolean isWorker) {
            this.id = id;
            this.isWorker = isWorker;
        }

        void next(ProducerEpoch epoch) {
            simulation.after(MILLIS, () -> {
                var _ = transact(epoch)
                        .exceptionallyCompose(failure -> end(epoch, false))
                        .thenAccept(this::next);
            });
        }

        private CompletableFuture<ProducerEpoch> transact(ProducerEpoch epoch) {
            String name = TransactionChecker.name(epoch);
            TransactionWrite content = isWorker ? work(name) : consume(name);
            return simulation.chance(60)
                    ? write(epoch, content, true)
                    : write(epoch, content, false)
                            .thenCompose(written -> model.requests.stall(15))
                            .thenCompose(over -> end(epoch, simulation.chance(50)));
        }

        private CompletableFuture<ProducerEpoch> write(ProducerEpoch epoch, TransactionWrite content, boolean commits) {
            return model.requests.once(
                    cluster.home(id),
                    broker -> CompletableFuture.completedFuture(broker.deadline())
                            .thenComposeAsync(
                                    deadline -> broker.natives.write(
                                            ModelBroker.CALLER, id, epoch, () -> content, commits, deadline),
                                    broker.node.pool())
                            .whenComplete((next, failure) -> {
                                if (failure == null ? commits : deniesCommit(Waiting.faultOf(failure, ""))) {
                                    model.checker.reported(TransactionChecker.name(epoch), failure == null);
                                }
                            }));
        }

        private static boolean deniesCommit(Fault fault) {
            return fault.effect() == Effect.NOT_WRITTEN && !fault.code().isRetryable();
        }

        private CompletableFuture<ProducerEpoch> end(ProducerEpoch epoch, boolean commits) {
            return model.requests.idempotent(
                    cluster.home(id),
                    broker -> broker.natives
                            .end(ModelBroker.CALLER, id, epoch, commits, broker.deadline())
                            .thenApply(ended -> {
                                model.checker.reported(TransactionChecker.name(epoch), ended.isCommitted());
                                return ended.next();
                            }));
        }
    }
}
