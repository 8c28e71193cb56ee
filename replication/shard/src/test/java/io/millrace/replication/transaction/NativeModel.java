package io.millrace.replication.transaction;

import static io.millrace.replication.transaction.TransactionModel.GROUP;
import static io.millrace.replication.transaction.TransactionModel.INPUT;
import static io.millrace.replication.transaction.TransactionModel.NEW_OUTPUT;
import static io.millrace.replication.transaction.TransactionModel.OUTPUT;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.common.Futures;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.PositionMove;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.queue.OffsetRuns;
import io.millrace.replication.state.queue.PendingAcks;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.AddParticipants;
import io.millrace.replication.state.transaction.TransactionCommand.InitTransactions;
import io.millrace.replication.state.transaction.TransactionCommand.PrepareEnd;
import io.millrace.replication.state.transaction.TransactionCommand.PutPendingAcks;
import io.millrace.replication.state.transaction.TransactionCommand.PutPendingCommit;
import io.millrace.replication.state.transaction.TransactionCommand.TransactionChanged;
import io.millrace.replication.write.SteppedShard;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.LongStream;

/**
 * The native clients of a {@link TransactionModel}. Queue workers copy the input to one output, and a group copies it to
 * another. Leases expire at random, and several producers may use the same lease or claim.
 */
final class NativeModel {
    private static final UUID QUEUE = new UUID(3, 0);
    private static final int INPUTS = 1_000;

    private final TransactionModel model;
    private final SteppedShard input;
    private final int handle;
    private PendingAcks.Ack lastLease = new PendingAcks.Ack(0, 1);
    private long horizon;

    NativeModel(TransactionModel model) {
        this.model = model;
        this.input = model.shard(INPUT);
        this.handle = input.status(INPUT).handle();
        input.immediately(() -> input.shard.append(new NewBatch(INPUT, batch("", INPUTS), NewBatch.ANY_END), 0))
                .join();
        input.execute(new ShardCommand.InitPosition(handle, GROUP, 0));
        input.execute(onQueue(new QueueChange.Attach(true)));
    }

    /** Returns the violation of a seed; empty if there is none. */
    static String failure(long seed) {
        return TransactionModel.failureOf(() -> TransactionModel.runNative(seed));
    }

    void startProducer() {
        Producer producer = new Producer(String.valueOf((char) ('a' + model.random.nextInt(4))), model.chance(50));
        int timeout = model.chance(85) ? 200 : 30;
        var unused = model.retried(
                        () -> model.execute(
                                model.home(producer.id),
                                () -> new InitTransactions(
                                        producer.id, ProducerEpoch.NONE, timeout, model.nextProducerId++)),
                        10)
                .thenAccept(producer::next);
    }

    /** Returns the smaller number of inputs that the workers and the group have copied. */
    long checkAtRest(List<Long> ofWorkers, List<Long> ofGroup, long position) {
        OffsetRuns settled = input.shard.queues().settled(INPUT, QUEUE, 0, INPUTS);
        input.shard
                .queues()
                .goingOn(INPUT, QUEUE, 0, Integer.MAX_VALUE)
                .forEach(row -> settled.remove(row.offset(), row.offset() + 1));
        List<Long> acked =
                LongStream.range(0, INPUTS).filter(settled::contains).boxed().toList();
        TransactionModel.require(
                ofWorkers.stream().sorted().toList().equals(acked), "ACKS: " + acked + " became " + ofWorkers);
        TransactionModel.require(
                ofGroup.equals(LongStream.range(0, position).boxed().toList()),
                "ONCE: " + position + " inputs became " + ofGroup);
        return Math.min(acked.size(), position);
    }

    private PendingAcks.Ack lease() {
        if (model.chance(25)) {
            return lastLease;
        }
        Optional<QueueRecord> returned = input.shard.queues().goingOn(INPUT, QUEUE, 0, Integer.MAX_VALUE).stream()
                .filter(row -> row.state() == QueueRecord.State.READY)
                .findFirst();
        PendingAcks.Ack lease = returned.map(row -> new PendingAcks.Ack(row.offset(), row.attempt() + 1))
                .orElseGet(() -> new PendingAcks.Ack(horizon++, 1));
        input.execute(onQueue(new QueueChange.Lease(horizon, List.of(lease.offset()), List.of(), List.of())));
        QueueChange expiry = new QueueChange.Settle(
                List.of(QueueChange.Settlement.of(QueueChange.Kind.EXPIRE, lease.offset(), lease.attempt())), 0);
        for (int ticks : List.of(model.random.nextInt(60), 300)) {
            model.after(ticks, () -> {
                var unused = model.execute(input, () -> onQueue(expiry));
            });
        }
        lastLease = lease;
        return lease;
    }

    private static ShardCommand.OnQueue onQueue(QueueChange change) {
        return new ShardCommand.OnQueue(INPUT, QUEUE, change);
    }

    private static ByteBuffer batch(String value, int records) {
        BatchBuilder builder = new BatchBuilder(128);
        for (int i = 0; i < records; i++) {
            builder.append(0, null, value.getBytes(UTF_8));
        }
        return builder.build(Compression.NONE);
    }

    /** Copies one input in each transaction, until it is fenced. */
    private final class Producer {
        private final String id;
        private final boolean isWorker;

        Producer(String id, boolean isWorker) {
            this.id = id;
            this.isWorker = isWorker;
        }

        void next(TransactionChanged changed) {
            ProducerEpoch epoch = changed.transaction().current();
            model.after(1, () -> {
                if (!model.isCalm()) {
                    var unused = (isWorker ? work(epoch) : consume(epoch))
                            .exceptionallyCompose(failure -> model.retried(() -> end(epoch, false), 20))
                            .exceptionallyCompose(failure -> endCommitted(epoch, failure))
                            .thenAccept(this::next);
                }
            });
        }

        private CompletableFuture<TransactionChanged> work(ProducerEpoch epoch) {
            PendingAcks.Ack lease = lease();
            return write(
                    epoch, OUTPUT, lease.offset(), tag -> new PutPendingAcks(tag, epoch, INPUT, QUEUE, List.of(lease)));
        }

        /** Reads the position without a barrier, as a consumer does after an unknown outcome. */
        private CompletableFuture<TransactionChanged> consume(ProducerEpoch epoch) {
            if (model.chance(10)) {
                input.execute(new ShardCommand.ClaimPosition(handle, GROUP, new UUID(4, model.random.nextLong()), 0));
            }
            Position seen = Objects.requireNonNull(
                    model.stalePosition != null && model.chance(10) ? model.stalePosition : model.position(GROUP));
            PositionMove move =
                    new PositionMove(INPUT, GROUP, seen.ownerEpoch(), seen.offset(), seen.offset() + 1, -1, "");
            return write(epoch, NEW_OUTPUT, seen.offset(), tag -> new PutPendingCommit(tag, epoch, move));
        }

        private CompletableFuture<TransactionChanged> write(
                ProducerEpoch epoch,
                PartitionId output,
                long offset,
                Function<TransactionTag, ShardCommand<ShardCommand.PositionsStored>> pending) {
            AddParticipants add = new AddParticipants(
                    id, epoch, AddParticipants.Mode.BEGIN, List.of(INPUT, output), TransactionModel.METADATA_VERSION);
            return model.retried(() -> model.execute(model.home(id), () -> add), 20)
                    .thenCompose(added -> {
                        TransactionTag tag = new TransactionTag(id, added.number());
                        NewBatch batch = new NewBatch(
                                        output,
                                        BatchBuilder.inTransaction(
                                                batch(id + tag.number() + " " + offset, 1),
                                                epoch.producerId(),
                                                epoch.epoch()),
                                        NewBatch.ANY_END)
                                .in(tag);
                        // A batch without a sequence may be lost or late, but is never repeated.
                        AtomicBoolean hasArrived = new AtomicBoolean();
                        boolean commits = model.chance(80);
                        return CompletableFuture.allOf(
                                        model.send(() -> hasArrived.getAndSet(true)
                                                ? new CompletableFuture<>()
                                                : model.shard(output).shard.append(batch, 0)),
                                        model.execute(input, () -> pending.apply(tag)))
                                .thenCompose(written -> end(epoch, commits))
                                .thenApply(ended -> {
                                    if (commits) {
                                        model.acknowledged.add(id + tag.number());
                                    }
                                    return ended;
                                });
                    });
        }

        private CompletableFuture<TransactionChanged> endCommitted(ProducerEpoch epoch, Throwable ofAbort) {
            return Futures.unwrap(ofAbort) instanceof FaultException known
                            && known.fault().code() == ErrorCode.INVALID_TRANSACTION_STATE
                    ? end(epoch, true)
                    : CompletableFuture.failedFuture(ofAbort);
        }

        private CompletableFuture<TransactionChanged> end(ProducerEpoch epoch, boolean commits) {
            return model.execute(
                    model.home(id),
                    () -> new PrepareEnd(id, epoch, commits, true, PrepareEnd.ANY_NUMBER, model.nextProducerId++));
        }
    }
}
