package io.millrace.client;

import org.jspecify.annotations.Nullable;

/**
 * A record with the JSON of its key and value.
 *
 * @param key the decoded key, or null if the key does not begin with a schema ID
 * @param value the decoded value, or null if the value does not begin with a schema ID
 */
public record DecodedRecord(
        ConsumerRecord stored, @Nullable Data key, @Nullable Data value) {
    /**
     * A key or value that begins with a schema ID.
     *
     * @param json the content, or null if it could not be decoded
     * @param problem the reason why it could not be decoded, or an empty string
     * @param typeName the full name of the Protobuf message, or of the Avro record or union branch, or an empty string
     */
    public record Data(int schemaId, @Nullable String json, String problem, String typeName) {}
}
