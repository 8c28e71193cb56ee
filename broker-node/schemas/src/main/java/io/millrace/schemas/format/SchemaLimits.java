package io.millrace.schemas.format;

import io.millrace.text.Encoding;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** The limits that bound the time and memory of parsing a schema and of decoding a record. */
public final class SchemaLimits {
    public static final int MAX_SCHEMA_BYTES = 1 << 20;

    /** The maximum nesting of a schema, and of a record. */
    public static final int MAX_DEPTH = 100;

    /** The maximum number of direct and indirect references of a schema. */
    public static final int MAX_REFERENCES = 1_000;

    public static final int MAX_DECODED_BYTES = 4 << 20;

    /** The maximum size of a schema together with all its references. */
    public static final int MAX_TOTAL_BYTES = 4 << 20;

    private SchemaLimits() {}

    /** Checks the size of a schema and its references, and returns the text without a byte order mark. */
    public static String checked(String text, Map<String, String> references) throws InvalidSchemaException {
        long bytes = size(text);
        check(bytes, MAX_SCHEMA_BYTES, "bytes");
        check(references.size(), MAX_REFERENCES, "direct and indirect references");
        check(
                bytes
                        + references.values().stream()
                                .mapToLong(SchemaLimits::size)
                                .sum(),
                MAX_TOTAL_BYTES,
                "bytes with its references");
        if (text.indexOf(0) >= 0) {
            throw new InvalidSchemaException("The schema contains zero bytes, as UTF-16 does. Save it as UTF-8.");
        }
        return Encoding.withoutByteOrderMark(text);
    }

    private static long size(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    private static void check(long count, int limit, String unit) throws InvalidSchemaException {
        if (count > limit) {
            throw new InvalidSchemaException(
                    "The schema has " + count + " " + unit + ", but the limit is " + limit + ".");
        }
    }
}
