package io.millrace.schemas.protobuf;

import static io.millrace.schemas.format.SchemaLimits.MAX_DEPTH;

import com.google.protobuf.Descriptors.Descriptor;
import io.millrace.schemas.format.Budget;
import io.millrace.schemas.format.ProblemException;
import java.math.BigDecimal;

/** How a message appears in JSON, and the limits of a conversion in either direction. */
enum JsonForm {
    OBJECT,
    TIMESTAMP,
    DURATION,
    DECIMAL,
    /** The message has one field, and appears as its value. */
    WRAPPER,
    /** The message represents any JSON value, with one field for each kind. */
    VALUE;

    /** The key of the fields that the schema does not declare. Its value is their encoding in Base64. */
    static final String UNKNOWN_FIELDS = "@unknown";

    /** In the exact form every message is an object, because the other forms omit some details. */
    static JsonForm of(Descriptor message, boolean isExact) {
        if (isExact || !BuiltInImports.contains(message.getFile())) {
            return OBJECT;
        }
        return switch (message.getFullName()) {
            case "google.protobuf.Timestamp" -> TIMESTAMP;
            case "google.protobuf.Duration" -> DURATION;
            case "confluent.type.Decimal" -> DECIMAL;
            case "google.protobuf.Value" -> VALUE;
            case "google.protobuf.Struct", "google.protobuf.ListValue" -> WRAPPER;
            default -> message.getFile().getName().endsWith("/wrappers.proto") ? WRAPPER : OBJECT;
        };
    }

    /** Refuses a decimal whose plain notation would be too long for a JSON parser. */
    static BigDecimal checked(BigDecimal decimal) {
        boolean isShort = decimal.unscaledValue().bitLength() <= 1_500 && Math.abs((long) decimal.scale()) <= 450;
        require(isShort, "the decimal has more than 450 digits");
        return decimal;
    }

    /** Each value costs a step, and so does each field that a message declares, even if it is absent. */
    static Budget budget() {
        return new Budget(1_000_000, MAX_DEPTH, "the record has more than a million fields and values");
    }

    static void require(boolean condition, String reason) {
        if (!condition) {
            throw new ProblemException(reason);
        }
    }
}
