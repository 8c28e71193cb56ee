package io.millrace.kafka.api;

import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.fault.TransactionErrors;
import io.millrace.replication.state.transaction.ProducerEpoch;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;

/** Assigns a unique producer id to an idempotent producer, or the next epoch to a transactional one. */
record InitProducerId(KafkaCore core) implements Api.Handler<InitProducerIdRequestData> {
    private static final int FIRST_WITH_FENCED = 4;

    @Override
    public CompletableFuture<InitProducerIdResponseData> answer(InitProducerIdRequestData request, Call call) {
        if (request.transactionalId() != null) {
            return transactional(request, call);
        }
        return KafkaCore.run(core.calls(), () -> core.core().producerIds().next(call.caller()))
                .handle((id, failure) -> failure == null
                        ? new InitProducerIdResponseData().setProducerId(id).setProducerEpoch((short) 0)
                        : failed(code(failure)));
    }

    private CompletableFuture<InitProducerIdResponseData> transactional(InitProducerIdRequestData request, Call call) {
        if ((request.producerId() < 0) != (request.producerEpoch() < 0)) {
            return CompletableFuture.completedFuture(failed(KafkaError.INVALID_REQUEST));
        }
        return core.core()
                .transactions()
                .init(
                        call.caller(),
                        request.transactionalId(),
                        new ProducerEpoch(request.producerId(), request.producerEpoch()),
                        request.transactionTimeoutMs())
                .handle((next, failure) -> failure == null
                        ? new InitProducerIdResponseData()
                                .setProducerId(next.producerId())
                                .setProducerEpoch(next.epoch())
                        : failed(TransactionErrors.code(failure, call.version() >= FIRST_WITH_FENCED)));
    }

    /**
     * Returns one code for all temporary faults, after which producers retry. After the other codes Java's producer
     * looks for a transaction coordinator, and fails because it has no transactional ID.
     */
    private static short code(Throwable failure) {
        short code = ErrorTable.code(Waiting.faultOf(failure, "").code(), ErrorTable.Family.GROUP, false);
        return switch (code) {
            case KafkaError.NOT_COORDINATOR, KafkaError.COORDINATOR_NOT_AVAILABLE, KafkaError.REQUEST_TIMED_OUT ->
                KafkaError.COORDINATOR_LOAD_IN_PROGRESS;
            default -> code;
        };
    }

    private static InitProducerIdResponseData failed(short error) {
        return new InitProducerIdResponseData()
                .setErrorCode(error)
                .setProducerId(KafkaCore.NONE)
                .setProducerEpoch((short) KafkaCore.NONE);
    }
}
