package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.error.ErrorCode;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.fault.TransactionErrors;
import io.millrace.protocol.Faults;
import java.lang.reflect.Field;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Our tables beside Kafka's own. */
class ErrorTableTest {
    /** The Java consumer fails for good on any other code of a partition. */
    private static final Set<Short> KNOWN_TO_FETCH = Set.of(
            (short) 0,
            (short) 1,
            (short) 2,
            (short) 3,
            (short) 6,
            (short) 9,
            (short) 29,
            (short) 56,
            (short) 74,
            (short) 75,
            (short) 78,
            (short) 100,
            (short) 103,
            (short) -1);

    @Test
    void errorsHaveKafkasNumbers() throws Exception {
        for (Field field : KafkaError.class.getFields()) {
            String name = field.getName().equals("INVALID_TOPIC") ? "INVALID_TOPIC_EXCEPTION" : field.getName();
            String kafkas = name.equals("OUT_OF_ORDER_SEQUENCE") ? "OUT_OF_ORDER_SEQUENCE_NUMBER" : name;
            assertThat(field.getShort(null))
                    .as(name)
                    .isEqualTo(Errors.valueOf(kafkas).code());
        }
    }

    @Test
    void fetchReturnsOnlyCodesThatConsumersKnow() {
        for (ErrorCode code : ErrorCode.values()) {
            short byName = ErrorTable.code(code, ErrorTable.Family.READ, false);
            // What only appends or groups can cause does not reach a fetch.
            if (!Set.of(
                            KafkaError.MESSAGE_TOO_LARGE,
                            KafkaError.UNSUPPORTED_FOR_MESSAGE_FORMAT,
                            KafkaError.INVALID_RECORD,
                            KafkaError.OUT_OF_ORDER_SEQUENCE,
                            KafkaError.INVALID_PRODUCER_EPOCH,
                            KafkaError.OFFSET_METADATA_TOO_LARGE,
                            KafkaError.INVALID_GROUP_ID,
                            KafkaError.ILLEGAL_GENERATION,
                            KafkaError.NON_EMPTY_GROUP,
                            KafkaError.GROUP_ID_NOT_FOUND,
                            KafkaError.INVALID_TOPIC,
                            KafkaError.TOPIC_ALREADY_EXISTS,
                            KafkaError.INVALID_REPLICATION_FACTOR)
                    .contains(byName)) {
                assertThat(KNOWN_TO_FETCH).as(code.name()).contains(byName);
            }
        }
    }

    @Test
    void anUnknownOutcomeOfATransactionIsRetried() {
        for (ErrorCode code : Set.of(ErrorCode.UNKNOWN_OUTCOME, ErrorCode.DEADLINE_EXCEEDED, ErrorCode.INTERNAL)) {
            assertThat(TransactionErrors.code(Faults.unknown(code, "", "lost"), true))
                    .isEqualTo(KafkaError.COORDINATOR_NOT_AVAILABLE);
        }
    }
}
