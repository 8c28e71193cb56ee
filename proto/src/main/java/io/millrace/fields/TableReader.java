package io.millrace.fields;

import io.netty.buffer.ByteBuf;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Parses one table, with limits on its nesting and on its number of values. A parsed value can take forty times its
 * encoded size, so the size of a frame is not a sufficient limit.
 */
final class TableReader {
    /** The maximum number of values in the table of a method, including nested ones. */
    static final int MAX_ARGUMENTS = 1_024;

    /** The maximum number of values in the headers of a published message, including nested ones. */
    static final int MAX_HEADERS = 16_384;

    private static final int MAX_DEPTH = 32;

    private final int maxValues;
    private int values;

    TableReader(int maxValues) {
        this.maxValues = maxValues;
    }

    /** Returns a reader for a table that the broker has accepted before, possibly under other limits. */
    static TableReader ofStored() {
        return new TableReader(Integer.MAX_VALUE);
    }

    /** Reads a table, in the order of its fields. */
    Map<String, @Nullable Object> table(ByteBuf in) {
        return fields(nested(in, 0), 0);
    }

    /** Reads the fields of a table without its length, up to the end of the buffer. */
    Map<String, @Nullable Object> fields(ByteBuf in) {
        return fields(in, 0);
    }

    /** Reads the type and the value of a field. */
    @Nullable
    Object value(ByteBuf in) {
        return value(in, 0);
    }

    private static ByteBuf nested(ByteBuf in, int depth) {
        if (depth > MAX_DEPTH) {
            throw new MalformedFieldException(
                    "AMQP field tables and arrays are nested more than " + MAX_DEPTH + " levels deep");
        }
        long length = Fields.longInt(in);
        Fields.require(in, length);
        return in.readSlice((int) length);
    }

    private Map<String, @Nullable Object> fields(ByteBuf in, int depth) {
        Map<String, @Nullable Object> table = new LinkedHashMap<>();
        while (in.isReadable()) {
            table.put(Fields.shortString(in), value(in, depth));
        }
        return table;
    }

    private List<@Nullable Object> array(ByteBuf in, int depth) {
        List<@Nullable Object> array = new ArrayList<>();
        while (in.isReadable()) {
            array.add(value(in, depth));
        }
        return array;
    }

    private @Nullable Object value(ByteBuf in, int depth) {
        if (++values > maxValues) {
            throw new MalformedFieldException(
                    "an AMQP field table has more than " + maxValues + " values, including nested ones");
        }
        char type = (char) Fields.octet(in);
        return switch (type) {
            case 't' -> Fields.octet(in) != 0;
            case 'b' -> (byte) Fields.octet(in);
            case 'B' -> (short) Fields.octet(in);
            case 's' -> (short) Fields.shortInt(in);
            case 'u' -> Fields.shortInt(in);
            case 'I' -> (int) Fields.longInt(in);
            case 'i' -> Fields.longInt(in);
            case 'l', 'L' -> Fields.longLong(in);
            case 'f' -> Float.intBitsToFloat((int) Fields.longInt(in));
            case 'd' -> Double.longBitsToDouble(Fields.longLong(in));
            case 'D' -> {
                int scale = Fields.octet(in);
                int unscaled = (int) Fields.longInt(in);
                yield new BigDecimal(BigInteger.valueOf(unscaled), scale);
            }
            case 'S' -> Fields.string(in, Fields.longInt(in));
            case 'x' -> Fields.longString(in);
            case 'T' -> Instant.ofEpochSecond(Fields.longLong(in) & 0xFF_FFFF_FFFFL);
            case 'F' -> fields(nested(in, depth + 1), depth + 1);
            case 'A' -> array(nested(in, depth + 1), depth + 1);
            case 'V' -> null;
            default ->
                throw new MalformedFieldException("an AMQP field table contains a value of unknown type " + (int) type);
        };
    }
}
