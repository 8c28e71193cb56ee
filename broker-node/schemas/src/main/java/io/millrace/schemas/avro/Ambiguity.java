package io.millrace.schemas.avro;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.schemas.format.Budget;
import io.millrace.schemas.format.Problem;
import java.util.List;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/** Finds the first place where the readable JSON of one value could also mean another value. Used by one thread. */
final class Ambiguity {
    /** Trying the other branches has its own budget, so that it cannot make a valid value fail. */
    private final Budget budget;

    private @Nullable Problem first;
    private boolean hasNamedBranch;
    private boolean hasBase64;

    Ambiguity(Budget budget) {
        this.budget = budget;
    }

    /**
     * Notes the branch that a value was stored in.
     *
     * @param untried the other branches that have the shape of the value
     * @param named the branch that the only key of the value names, if any
     */
    void chose(Schema chosen, List<Schema> untried, @Nullable String named, JsonNode value) {
        String other = first != null ? null : named != null ? named : otherBranch(chosen, untried, value);
        if (other != null) {
            first = new Problem("the value is stored as " + chosen.getFullName() + ", but could also be " + other);
        }
    }

    private @Nullable String otherBranch(Schema chosen, List<Schema> untried, JsonNode value) {
        for (Schema type : untried) {
            boolean isAsLikely =
                    isPrintedAs(type, value) || AvroEncoder.rank(type, value) == AvroEncoder.rank(chosen, value);
            if (isAsLikely && AvroEncoder.mayFit(type, value, budget)) {
                return type.getFullName();
            }
        }
        return null;
    }

    /** Returns whether the decoder could have printed a value of this type in this way. */
    private static boolean isPrintedAs(Schema type, JsonNode value) {
        return switch (type.getType()) {
            case RECORD -> type.getFields().size() == value.size();
            case FLOAT, DOUBLE -> !value.isIntegralNumber();
            case INT, LONG -> value.isTextual() || (value.isIntegralNumber() && !isTime(type, value.asLong()));
            case BYTES, FIXED -> value.isNumber() || value.asText().length() % 4 == 0;
            default -> true;
        };
    }

    private static boolean isTime(Schema type, long value) {
        return type.getLogicalType() != null
                && LogicalValues.formatTime(type.getLogicalType().getName(), value) != null;
    }

    void sawNamedBranch() {
        hasNamedBranch = true;
    }

    void sawBase64() {
        hasBase64 = true;
    }

    boolean isFound() {
        return first != null;
    }

    /** Prepends the name of a field to the path of the finding, if there is one. */
    void within(String field) {
        first = first == null ? null : first.within(field);
    }

    /** Discards a finding inside a branch that did not fit. */
    void forget() {
        first = null;
    }

    /** Returns a sentence about the finding, or an empty string. */
    String warning() {
        if (first != null) {
            return first.message();
        }
        return hasNamedBranch && hasBase64
                ? "The value names a branch as Avro's JSON encoding does, but its bytes are read as Base64."
                : "";
    }
}
