package io.millrace.broker.transaction;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.AbortOpenTransactionRequest;
import io.millrace.internal.v1.AbortOpenTransactionResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.protocol.Faults;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.transaction.Participation;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.Transaction;
import java.util.function.LongSupplier;

/**
 * Aborts the transaction that a producer has open in a partition. The home shard decides, as after a timeout, so all
 * participants get the same outcome. Thread safe; calls block for up to their deadline.
 */
public record PartitionAborts(
        TransactionCoordinator coordinator, Partitions partitions, Router router, LongSupplier nanos) {
    /** Registers the handler that runs at the leader of the home shard. */
    public void register() {
        router.handlers().registerNested(PeerServiceGrpc.getAbortOpenTransactionMethod(), this::handle);
    }

    /**
     * This broker must lead the partition. Faults: INVALID_TRANSACTION_STATE if no transaction is open, or if it is
     * committed; PRODUCER_FENCED if it has another epoch.
     */
    public void abort(Caller caller, String topic, int number, ProducerEpoch producer, long deadlineNanos) {
        caller.change(Operation.ALTER, Resource.CLUSTER)
                .with("abort the transaction of producer " + producer.producerId() + " in " + topic + "/" + number)
                .run(() -> abort(partitions.place(caller, null, topic, number), producer, deadlineNanos));
    }

    private void abort(Place place, ProducerEpoch producer, long deadlineNanos) {
        Participation open =
                place.shard().transactions().participation(place.status().handle(), producer.producerId());
        if (!open.isOpen()) {
            throw notOpen();
        }
        if (open.epoch() != producer.epoch()) {
            throw Faults.failed(
                    ErrorCode.PRODUCER_FENCED,
                    place.resource(),
                    "The open transaction has the producer epoch " + open.epoch() + ". Describe the producers again.");
        }
        AbortOpenTransactionRequest request = AbortOpenTransactionRequest.newBuilder()
                .setId(open.transaction().id())
                .setProducerId(producer.producerId())
                .setNumber(open.transaction().number())
                .build();
        var _ = router.call(
                CallTarget.home(QualifiedName.ofKey(request.getId())),
                CallPolicy.FAILOVER,
                PeerServiceGrpc.getAbortOpenTransactionMethod(),
                request,
                deadlineNanos);
    }

    private AbortOpenTransactionResponse handle(AbortOpenTransactionRequest request, long deadlineNanos) {
        QualifiedName name = QualifiedName.ofKey(request.getId());
        Shard home = partitions.shard(partitions.home(name));
        Transaction known = TransactionInspector.find(home, name).transaction();
        if (!known.isActive(request.getProducerId(), request.getNumber())) {
            throw notOpen();
        }
        if (known.state() != Transaction.State.PREPARE_ABORT) {
            var _ = Waiting.await(coordinator.abort(home, known), "", deadlineNanos, nanos);
        }
        return AbortOpenTransactionResponse.getDefaultInstance();
    }

    private static FaultException notOpen() {
        return Faults.failed(
                ErrorCode.INVALID_TRANSACTION_STATE, "", "The producer has no open transaction in the partition.");
    }
}
