package io.millrace.broker.transaction;

import io.millrace.broker.leader.LeaderClient;
import io.millrace.broker.leader.RetryPolicy;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.Effect;
import io.millrace.error.Fault;
import io.millrace.internal.v1.CommitTransactionRequest;
import io.millrace.internal.v1.CommitTransactionResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.PrepareEnd;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Commits the native transactions that this broker has written. Their slot or its leader may have moved during the
 * write, which the client cannot repeat, so the commit follows them. Thread safe; does not block.
 */
public final class NativeCommits {
    private final TransactionCoordinator coordinator;
    private final Partitions partitions;
    private final ShardCalls calls;
    private final LeaderClient leaders;

    /** Also registers the handler for the commits of other brokers. */
    public NativeCommits(
            TransactionCoordinator coordinator,
            Partitions partitions,
            ShardCalls calls,
            LeaderClient leaders,
            LongSupplier nanos) {
        this.coordinator = coordinator;
        this.partitions = partitions;
        this.calls = calls;
        this.leaders = leaders;
        leaders.handlers().register(PeerServiceGrpc.getCommitTransactionMethod(), (request, deadline) -> {
            var next = commitHere(QualifiedName.ofKey(request.getId()), producer(request.getProducer()));
            return CommitTransactionResponse.newBuilder()
                    .setProducer(wire(Waiting.await(next, "", deadline, nanos)))
                    .build();
        });
    }

    /** Returns the producer's epoch for its next transaction. */
    CompletableFuture<ProducerEpoch> commit(QualifiedName id, ProducerEpoch producer, Retries retries) {
        return retries.run(NativeCommits::isRepeated, () -> {
            int home = partitions.home(id);
            Shard local = partitions.replica(home);
            return local != null && local.leadership().leading()
                    ? commitHere(id, producer)
                    : calls.blocking(home, () -> commitAt(home, id, producer, retries.deadlineNanos()));
        });
    }

    private static boolean isRepeated(Fault fault) {
        return switch (fault.code()) {
            case TRANSACTION_NOT_READY, NOT_LEADER, SHARD_UNAVAILABLE -> fault.effect() == Effect.NOT_WRITTEN;
            default -> false;
        };
    }

    private CompletableFuture<ProducerEpoch> commitHere(QualifiedName id, ProducerEpoch producer) {
        return coordinator.end(id, producer, true, true, PrepareEnd.ANY_NUMBER);
    }

    private ProducerEpoch commitAt(int home, QualifiedName id, ProducerEpoch producer, long deadlineNanos) {
        CommitTransactionRequest request = CommitTransactionRequest.newBuilder()
                .setId(id.key())
                .setProducer(wire(producer))
                .build();
        RetryPolicy once = RetryPolicy.of(fault -> false, deadlineNanos);
        return producer(leaders.call(home, once, PeerServiceGrpc.getCommitTransactionMethod(), request)
                .getProducer());
    }

    static io.millrace.internal.v1.ProducerEpoch wire(ProducerEpoch producer) {
        return io.millrace.internal.v1.ProducerEpoch.newBuilder()
                .setProducerId(producer.producerId())
                .setEpoch(producer.epoch())
                .build();
    }

    static ProducerEpoch producer(io.millrace.internal.v1.ProducerEpoch wire) {
        return new ProducerEpoch(wire.getProducerId(), (short) wire.getEpoch());
    }
}
