package io.millrace.management.wire;

import com.google.protobuf.ByteString;
import io.millrace.protocol.Faults;
import io.millrace.v1.TableField;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts arguments and message properties, and keeps their order. Pure. */
final class TableWire {
    private TableWire() {}

    /** @throws IllegalArgumentException if a value has an unsupported type */
    static List<TableField> encode(Map<?, ?> table) {
        return table.entrySet().stream()
                .map(entry -> field(String.valueOf(entry.getKey()), entry.getValue()))
                .toList();
    }

    static TableField field(String name, @Nullable Object value) {
        TableField.Builder field = TableField.newBuilder().setName(name);
        if (value instanceof String text) {
            field.setText(text);
        } else if (value instanceof Boolean flag) {
            field.setFlag(flag);
        } else if (value instanceof Long
                || value instanceof Integer
                || value instanceof Short
                || value instanceof Byte) {
            field.setInteger(((Number) value).longValue());
        } else if (value instanceof Number number) {
            field.setReal(number.doubleValue());
        } else if (value instanceof byte[] bytes) {
            field.setBinary(ByteString.copyFrom(bytes));
        } else if (value instanceof Instant time) {
            field.setTimestampSeconds(time.getEpochSecond());
        } else if (value instanceof Map<?, ?> table) {
            field.getTableBuilder().addAllFields(encode(table));
        } else if (value instanceof List<?> array) {
            field.getArrayBuilder()
                    .addAllFields(
                            array.stream().map(element -> field("", element)).toList());
        } else if (value != null) {
            throw new IllegalArgumentException(
                    "the field '" + name + "' must be a string, number, boolean, instant, byte array, list or map, not "
                            + value.getClass().getSimpleName());
        }
        return field.build();
    }

    static Map<String, @Nullable Object> decode(List<TableField> fields) {
        Map<String, @Nullable Object> table = new LinkedHashMap<>();
        fields.forEach(field -> table.put(field.getName(), value(field)));
        return table;
    }

    private static @Nullable Object value(TableField field) {
        return switch (field.getValueCase()) {
            case TEXT -> field.getText();
            case INTEGER -> field.getInteger();
            case REAL -> field.getReal();
            case FLAG -> field.getFlag();
            case BINARY -> field.getBinary().toByteArray();
            case TIMESTAMP_SECONDS -> timestamp(field);
            case TABLE -> decode(field.getTable().getFieldsList());
            case ARRAY -> {
                List<@Nullable Object> array = new ArrayList<>();
                field.getArray().getFieldsList().forEach(element -> array.add(value(element)));
                yield array;
            }
            case VALUE_NOT_SET -> null;
        };
    }

    private static Instant timestamp(TableField field) {
        long seconds = field.getTimestampSeconds();
        if (seconds < 0 || seconds > Instant.MAX.getEpochSecond()) {
            throw Faults.invalid("", "The timestamp '" + field.getName() + "' is out of range: " + seconds + ".");
        }
        return Instant.ofEpochSecond(seconds);
    }
}
