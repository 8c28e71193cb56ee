package io.millrace.kafka.api.group;

import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import org.jspecify.annotations.Nullable;

/** Returns Kafka's codes for the faults of groups. */
final class GroupFaults {
    private static final int MAX_SHOWN = 249;

    private GroupFaults() {}

    static short code(Throwable failure) {
        short code = ofCommit(failure);
        return code == KafkaError.REQUEST_TIMED_OUT ? KafkaError.COORDINATOR_NOT_AVAILABLE : code;
    }

    /** As {@link #code}, for requests whose positions may have been stored. */
    static short ofCommit(Throwable failure) {
        return ErrorTable.code(code(failure, ""), ErrorTable.Family.GROUP, false);
    }

    static String message(Throwable failure) {
        return Waiting.faultOf(failure, "").message();
    }

    static ErrorCode code(Throwable failure, String resource) {
        return Waiting.faultOf(failure, resource).code();
    }

    /** Whether a fault of the core means that there is no such group. Only for Kafka the empty name is a valid one. */
    static boolean isUnknown(Fault fault, String name) {
        return fault.code() == ErrorCode.UNKNOWN_GROUP
                || (name.isEmpty() && fault.code() == ErrorCode.INVALID_GROUP_NAME);
    }

    /** Replaces the control characters of a text that logs and terminals show, and limits its length. */
    static String printable(String text) {
        return text.codePoints()
                .limit(MAX_SHOWN)
                .map(each -> Character.isISOControl(each) ? '?' : each)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }

    /** Returns an empty text for null: Kafka's requests use both. */
    static String orEmpty(@Nullable String text) {
        return text == null ? "" : text;
    }
}
