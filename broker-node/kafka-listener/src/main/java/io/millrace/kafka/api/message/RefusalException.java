package io.millrace.kafka.api.message;

import com.google.common.base.Ascii;
import io.millrace.error.Fault;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;

/** Why one item of an admin request has failed. Where Kafka has a text of its own, scripts may look for it. */
public final class RefusalException extends Exception {
    private static final long serialVersionUID = 1L;

    /** Messages quote the request, and older versions of the protocol limit a text to 32 KiB. */
    private static final int MAX_MESSAGE_LENGTH = 1_000;

    private final short error;

    public RefusalException(short error, String message) {
        super(Ascii.truncate(message, MAX_MESSAGE_LENGTH, "…"), null, false, false);
        this.error = error;
    }

    public static RefusalException repeated() {
        return new RefusalException(KafkaError.INVALID_REQUEST, "The resource appears more than once in the request.");
    }

    /** Translates a fault about a topic. */
    public static RefusalException of(String topic, Fault fault) {
        return new RefusalException(
                ErrorTable.code(fault.code(), ErrorTable.Family.ADMIN, false),
                switch (fault.code()) {
                    case TOPIC_ALREADY_EXISTS -> "Topic '" + topic + "' already exists.";
                    case UNKNOWN_TOPIC -> "The topic '" + topic + "' does not exist.";
                    case INVALID_TOPIC_NAME -> invalidName(topic, fault);
                    default -> fault.message();
                });
    }

    private static String invalidName(String topic, Fault fault) {
        try {
            Topic.validate(topic);
            return fault.message();
        } catch (InvalidTopicException e) {
            return String.valueOf(e.getMessage());
        }
    }

    public short error() {
        return error;
    }
}
