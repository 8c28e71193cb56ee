package io.millrace.kafka.fault;

import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;

/**
 * Maps the faults of the transaction coordinator to Kafka's codes. A fault whose outcome may be unknown becomes a code
 * that clients retry. It is never REQUEST_TIMED_OUT, which librdkafka reports as a failed commit.
 */
public final class TransactionErrors {
    private TransactionErrors() {}

    /** @param knowsFenced whether the request's version has PRODUCER_FENCED */
    public static short code(Throwable failure, boolean knowsFenced) {
        Fault fault = Waiting.faultOf(failure, "");
        if (fault.code() == ErrorCode.PRODUCER_FENCED && fault.detail() instanceof Fault.Owner) {
            return KafkaError.INVALID_PRODUCER_ID_MAPPING;
        }
        return switch (fault.code()) {
            case NOT_LEADER, STOPPING -> KafkaError.NOT_COORDINATOR;
            case NOT_AUTHORIZED, UNSUPPORTED_VERSION -> KafkaError.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
            case PRODUCER_FENCED -> knowsFenced ? KafkaError.PRODUCER_FENCED : KafkaError.INVALID_PRODUCER_EPOCH;
            case UNKNOWN_TRANSACTION -> KafkaError.INVALID_PRODUCER_ID_MAPPING;
            case TRANSACTION_NOT_READY -> KafkaError.CONCURRENT_TRANSACTIONS;
            case INVALID_TRANSACTION_STATE -> KafkaError.INVALID_TXN_STATE;
            case TRANSACTION_LIMIT_EXCEEDED -> KafkaError.POLICY_VIOLATION;
            case INVALID_CONFIG -> KafkaError.INVALID_TRANSACTION_TIMEOUT;
            case INVALID_REQUEST -> KafkaError.INVALID_REQUEST;
            default -> KafkaError.COORDINATOR_NOT_AVAILABLE;
        };
    }

    /**
     * Returns the code for a write that the coordinator has not confirmed.
     *
     * @param retriable the code for all temporary faults
     * @param knowsAbortable whether the request's version has TRANSACTION_ABORTABLE
     */
    public static short ofWrite(Throwable failure, short retriable, boolean knowsAbortable) {
        short code = code(failure, false);
        return switch (code) {
            case KafkaError.NOT_COORDINATOR, KafkaError.COORDINATOR_NOT_AVAILABLE, KafkaError.CONCURRENT_TRANSACTIONS ->
                retriable;
            case KafkaError.INVALID_TXN_STATE -> knowsAbortable ? KafkaError.TRANSACTION_ABORTABLE : code;
            default -> code;
        };
    }
}
