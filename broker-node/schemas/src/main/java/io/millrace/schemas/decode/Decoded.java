package io.millrace.schemas.decode;

import org.jspecify.annotations.Nullable;

/**
 * The result of decoding a key or value.
 *
 * @param json the JSON in UTF-8, or null if the data could not be decoded
 * @param problem the reason why it could not be decoded, or an empty string
 * @param typeName the full name of the message, record or union branch at the top level, or an empty string
 * @param hasNames whether the JSON differs from the bare form by the name of a branch or a message
 */
public record Decoded(int schemaId, byte @Nullable [] json, String problem, String typeName, boolean hasNames) {
    static Decoded failed(int schemaId, String problem) {
        return new Decoded(schemaId, null, problem, "", false);
    }
}
