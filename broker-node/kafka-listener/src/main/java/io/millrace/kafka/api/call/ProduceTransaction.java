package io.millrace.kafka.api.call;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.transaction.TransactionCoordinator;
import io.millrace.error.ErrorCode;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.fault.TransactionErrors;
import io.millrace.record.BatchHeader;
import io.millrace.record.InvalidBatchException;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.AddParticipants.Mode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Collects the batches of a transactional Produce request, so that one call confirms all their partitions. */
public final class ProduceTransaction {
    private static final int FIRST_WITH_ABORTABLE = 11;

    /** From this version on, a client does not add partitions itself, and has a new epoch for each transaction. */
    private static final int FIRST_IMPLICIT = 12;

    private final Call call;
    private final String id;
    private final List<Place> places = new ArrayList<>();
    private final CompletableFuture<TransactionTag> confirmed = new CompletableFuture<>();
    private ProducerEpoch producer = ProducerEpoch.NONE;
    private volatile short error = KafkaError.NONE;

    public ProduceTransaction(Call call, String id) {
        this.call = call;
        this.id = id;
    }

    /** Whether the first batch in a partition must have sequence 0. */
    public boolean restartsSequences() {
        return call.version() >= FIRST_IMPLICIT;
    }

    /**
     * Adds a batch. The future completes after {@link #confirm}.
     *
     * @throws InvalidBatchException if the batch does not belong to the transaction
     */
    public CompletableFuture<TransactionTag> add(Place place, BatchHeader batch) {
        ProducerEpoch own = new ProducerEpoch(batch.producerId(), batch.producerEpoch());
        if (!batch.isTransactional() || own.isNone() || !(places.isEmpty() || own.equals(producer))) {
            throw new InvalidBatchException(
                    ErrorCode.INVALID_BATCH,
                    "All batches of a request with a transactional ID must be transactional, and have the same"
                            + " producer id and epoch.");
        }
        producer = own;
        places.add(place);
        return confirmed;
    }

    /** Called once, on the thread that added the batches. */
    public void confirm(TransactionCoordinator coordinator) {
        if (places.isEmpty()) {
            return;
        }
        Mode mode = call.version() >= FIRST_IMPLICIT ? Mode.BEGIN : Mode.VERIFY;
        var _ = coordinator
                .addForAppends(call.caller(), id, producer, mode, places)
                .whenComplete((tag, failure) -> {
                    if (failure == null) {
                        confirmed.complete(tag);
                    } else {
                        error = TransactionErrors.ofWrite(
                                failure, KafkaError.NOT_ENOUGH_REPLICAS, call.version() >= FIRST_WITH_ABORTABLE);
                        confirmed.completeExceptionally(failure);
                    }
                });
    }

    /** Returns why the partitions were not confirmed; 0: they were, or it is not known yet. */
    public short error() {
        return error;
    }
}
