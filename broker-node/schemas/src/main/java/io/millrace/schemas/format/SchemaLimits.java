package io.millrace.schemas.format;

/** The limits that bound the time and memory of parsing a schema and of decoding a record. */
public final class SchemaLimits {
    public static final int MAX_SCHEMA_BYTES = 1 << 20;

    /** The maximum nesting of a schema, and of a record. */
    public static final int MAX_DEPTH = 100;

    /** The maximum number of direct and indirect references of a schema. */
    public static final int MAX_REFERENCES = 100;

    public static final int MAX_DECODED_BYTES = 4 << 20;

    private SchemaLimits() {}
}
