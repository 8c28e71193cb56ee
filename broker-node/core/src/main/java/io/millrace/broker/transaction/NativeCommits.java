package io.millrace.broker.transaction;

import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.Effect;
import io.millrace.error.Fault;
import io.millrace.internal.v1.CommitTransactionRequest;
import io.millrace.internal.v1.CommitTransactionResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.PrepareEnd;
import java.util.concurrent.CompletableFuture;

/**
 * Commits the native transactions that this broker has written. Their slot or its leader may have moved during the
 * write, which the client cannot repeat, so the commit follows them. Thread safe; does not block.
 */
public final class NativeCommits {
    private final TransactionCoordinator coordinator;
    private final Router router;

    /** Also registers the handler for the commits of other brokers. */
    public NativeCommits(TransactionCoordinator coordinator, Router router) {
        this.coordinator = coordinator;
        this.router = router;
        router.handlers()
                .registerAsync(
                        PeerServiceGrpc.getCommitTransactionMethod(),
                        (request, scope) -> scope.resumeByDeadline(
                                        commitHere(
                                                QualifiedName.ofKey(request.getId()), producer(request.getProducer())),
                                        "")
                                .thenApply(next -> CommitTransactionResponse.newBuilder()
                                        .setProducer(wire(next))
                                        .build()));
    }

    /** Returns the producer's epoch for its next transaction. */
    CompletableFuture<ProducerEpoch> commit(CallScope scope, QualifiedName id, ProducerEpoch producer) {
        return router.atLeader(
                scope,
                CallTarget.home(id),
                CallPolicy.retrying(NativeCommits::isRepeated),
                home -> home.isLocal() ? commitHere(id, producer) : commitAt(home, id, producer));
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

    private static CompletableFuture<ProducerEpoch> commitAt(
            Destination home, QualifiedName id, ProducerEpoch producer) {
        CommitTransactionRequest request = CommitTransactionRequest.newBuilder()
                .setId(id.key())
                .setProducer(wire(producer))
                .build();
        return home.call(PeerServiceGrpc.getCommitTransactionMethod(), request)
                .thenApply(response -> producer(response.getProducer()));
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
