package io.millrace.schemas.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Lists;
import io.millrace.schemas.format.Budget;
import io.millrace.schemas.format.JsonText;
import io.millrace.schemas.format.ProblemException;
import io.millrace.schemas.format.SchemaLimits;
import io.millrace.schemas.format.StrictUtf8;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.internal.Accessor;

/** Encodes the JSON that {@link AvroDecoder} writes, or a default, which has Latin-1 for bytes and no logical types. */
record AvroEncoder(Output bytes, BinaryEncoder out, Budget budget, boolean isDefault) {
    private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");

    static final class Output extends ByteArrayOutputStream {
        void truncate(int size) {
            count = size;
        }
    }

    static byte[] encode(Schema schema, JsonNode value, Budget budget) {
        return encode(schema, value, budget, false);
    }

    private static byte[] encode(Schema schema, JsonNode value, Budget budget, boolean isDefault) {
        Output bytes = new Output();
        var encoder = new AvroEncoder(bytes, EncoderFactory.get().directBinaryEncoder(bytes, null), budget, isDefault);
        try {
            encoder.value(schema, value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return AvroSchema.hasRawPayload(schema) ? encoder.binary(schema, value) : bytes.toByteArray();
    }

    static boolean hasValidDefault(Schema.Field field, Budget budget) {
        try {
            encode(field.schema(), Accessor.defaultValue(field), budget, true);
            return true;
        } catch (ProblemException e) {
            if (budget.isExceeded()) {
                throw e.within(field.name());
            }
            return false;
        }
    }

    static String describe(Schema type) {
        if (type.isUnion()) {
            return type.getTypes().size() > 8
                    ? "union"
                    : Lists.transform(type.getTypes(), AvroEncoder::describe).toString();
        }
        return type.getLogicalType() == null
                ? type.getName()
                : type.getLogicalType().getName();
    }

    private void value(Schema type, JsonNode value) throws IOException {
        budget.spend(1L + value.size() + value.asText().length() / 8);
        if (!hasShape(type, value)) {
            throw mismatch(type, value);
        }
        switch (type.getType()) {
            case NULL -> out.writeNull();
            case BOOLEAN -> out.writeBoolean(value.asBoolean());
            case INT, LONG ->
                out.writeLong(
                        value.isTextual() ? LogicalValues.parseTime(describe(type), value.asText()) : value.asLong());
            case FLOAT -> out.writeFloat(Float.parseFloat(value.asText()));
            case DOUBLE -> out.writeDouble(Double.parseDouble(value.asText()));
            case STRING -> out.writeBytes(StrictUtf8.bytes(value.asText()));
            case BYTES -> out.writeBytes(binary(type, value));
            case FIXED -> out.writeFixed(binary(type, value));
            case ENUM -> out.writeEnum(type.getEnumOrdinal(value.asText()));
            case UNION -> union(type, value);
            case RECORD, ARRAY, MAP -> container(type, value);
        }
        if (bytes.size() > SchemaLimits.MAX_DECODED_BYTES) {
            throw new ProblemException("the record exceeds " + SchemaLimits.MAX_DECODED_BYTES + " bytes");
        }
    }

    private boolean hasShape(Schema type, JsonNode value) {
        boolean isTime = !isDefault && type.getLogicalType() != null && value.isTextual();
        return switch (type.getType()) {
            case NULL -> value.isNull();
            case BOOLEAN -> value.isBoolean();
            case INT -> isTime || (value.canConvertToInt() && value.canConvertToExactIntegral());
            case LONG -> isTime || (value.canConvertToLong() && value.canConvertToExactIntegral());
            case FLOAT -> value.isNumber() ? Float.isFinite(value.floatValue()) : NOT_FINITE.contains(value.asText());
            case DOUBLE -> value.isNumber() ? Double.isFinite(value.asDouble()) : NOT_FINITE.contains(value.asText());
            case STRING -> value.isTextual();
            case BYTES, FIXED ->
                (!isDefault && type.getLogicalType() instanceof LogicalTypes.Decimal)
                        ? value.isNumber()
                        : value.isTextual();
            case ENUM -> value.isTextual() && type.hasEnumSymbol(value.asText());
            case UNION -> true;
            case RECORD, MAP -> value.isObject();
            case ARRAY -> value.isArray();
        };
    }

    private void container(Schema type, JsonNode value) throws IOException {
        budget.enter();
        try {
            if (type.getType() == Schema.Type.RECORD) {
                record(type, value);
            } else {
                items(type, value);
            }
        } finally {
            budget.leave();
        }
    }

    private void record(Schema type, JsonNode value) throws IOException {
        for (Map.Entry<String, JsonNode> given : value.properties()) {
            if (!isDefault && type.getField(given.getKey()) == null) {
                throw new ProblemException("the record " + type.getName() + " has no such field")
                        .within(given.getKey());
            }
        }
        for (Schema.Field field : type.getFields()) {
            if (value.has(field.name())) {
                child(field.name(), field.schema(), value.get(field.name()));
            } else if (field.hasDefaultValue()) {
                new AvroEncoder(bytes, out, budget, true)
                        .child(field.name(), field.schema(), Accessor.defaultValue(field));
            } else {
                throw new ProblemException("it is missing, and has no default").within(field.name());
            }
        }
    }

    private void items(Schema type, JsonNode value) throws IOException {
        out.setItemCount(value.size());
        for (int i = 0; value.has(i); i++) {
            child("[" + i + "]", type.getElementType(), value.get(i));
        }
        for (Map.Entry<String, JsonNode> entry : value.properties()) {
            budget.spend(entry.getKey().length() / 8);
            out.writeBytes(StrictUtf8.bytes(entry.getKey()));
            child(entry.getKey(), type.getValueType(), entry.getValue());
        }
        out.writeArrayEnd();
    }

    private void child(String name, Schema type, JsonNode value) throws IOException {
        try {
            value(type, value);
        } catch (ProblemException e) {
            throw e.within(name);
        }
    }

    /**
     * A default gets the first branch that fits, and any other value the most exact one. If none fits, the value may
     * name a branch as in Avro's JSON encoding: <code>{"long": 1}</code>.
     */
    private void union(Schema union, JsonNode value) throws IOException {
        budget.spend(union.getTypes().size());
        int start = bytes.size();
        int furthest = -1;
        ProblemException closest = null;
        for (Schema branch : union.getTypes().stream()
                .filter(type -> hasShape(type, value))
                .sorted(Comparator.comparingInt(type -> isDefault ? 0 : rank(type, value)))
                .toList()) {
            try {
                branch(union, branch.getFullName(), value);
                return;
            } catch (ProblemException e) {
                if (budget.isExceeded()) {
                    throw e;
                }
                budget.spend(20);
                closest = bytes.size() > furthest ? e : closest;
                furthest = Math.max(furthest, bytes.size());
                bytes.truncate(start);
            }
        }
        String name = (!isDefault && value.isObject() && value.size() == 1)
                ? value.fieldNames().next()
                : "";
        if (union.getIndexNamed(name) == null) {
            throw closest == null ? mismatch(union, value) : closest;
        }
        branch(union, name, value.get(name));
    }

    /** Returns a lower number for a type that represents the value more exactly, such as a record without defaults. */
    private static int rank(Schema type, JsonNode value) {
        return switch (type.getType()) {
            case RECORD -> type.getFields().size() == value.size() ? 0 : 1;
            case STRING, MAP -> 2;
            case BYTES, FIXED -> 3;
            case DOUBLE -> 4;
            case FLOAT -> 5;
            case INT, LONG -> value.isFloatingPointNumber() ? 6 : type.getLogicalType() == null ? 0 : 1;
            default -> 0;
        };
    }

    private void branch(Schema union, String name, JsonNode value) throws IOException {
        int index = union.getIndexNamed(name);
        out.writeIndex(index);
        value(union.getTypes().get(index), value);
    }

    private byte[] binary(Schema type, JsonNode value) {
        boolean isFixed = type.getType() == Schema.Type.FIXED;
        if (!isDefault && type.getLogicalType() instanceof LogicalTypes.Decimal decimal) {
            return LogicalValues.decimalBytes(decimal, value.decimalValue(), isFixed ? type.getFixedSize() : 1);
        }
        try {
            byte[] binary = isDefault
                    ? value.asText().getBytes(StandardCharsets.ISO_8859_1)
                    : Base64.getDecoder().decode(value.asText());
            if (isFixed && binary.length != type.getFixedSize()) {
                throw new ProblemException("expected " + type.getFixedSize() + " bytes, but found " + binary.length);
            }
            return binary;
        } catch (IllegalArgumentException e) {
            throw new ProblemException("expected Base64, but found " + JsonText.quote(value));
        }
    }

    private ProblemException mismatch(Schema type, JsonNode value) {
        return new ProblemException("expected " + describe(type)
                + (isDefault ? ", but the default is " : ", but found ") + JsonText.quote(value));
    }
}
