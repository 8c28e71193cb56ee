package io.millrace.kafka.api.share;

import io.millrace.broker.queue.worker.Delivery;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a {@link ShareRequest}.
 *
 * @param topics the partitions that the request has named, or that have records or an error; by topic and number
 */
record ShareResponse(short error, @Nullable String message, int lockMillis, Map<UUID, Map<Integer, Partition>> topics) {

    record Partition(
            List<Delivery> records,
            @Nullable Fault fetchFault,
            @Nullable Fault acknowledgeFault) {}

    static ShareResponse failed(short error, String message) {
        return new ShareResponse(error, message, 0, Map.of());
    }

    Stream<List<Delivery>> records() {
        return topics.values().stream()
                .flatMap(topic -> topic.values().stream())
                .map(Partition::records);
    }

    /** Returns the error of a partition. It is never one of a coordinator, on which the Java client would fail. */
    static short code(@Nullable Fault fault) {
        if (fault == null) {
            return KafkaError.NONE;
        }
        return switch (fault.code()) {
            case LEASE_EXPIRED -> KafkaError.INVALID_RECORD_STATE;
            case INVALID_REQUEST -> KafkaError.INVALID_REQUEST;
            default -> ErrorTable.code(fault.code(), ErrorTable.Family.READ, fault.code() == ErrorCode.UNKNOWN_TOPIC);
        };
    }

    static @Nullable String text(@Nullable Fault fault) {
        return fault == null ? null : fault.message();
    }
}
