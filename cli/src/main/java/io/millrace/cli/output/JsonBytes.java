package io.millrace.cli.output;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Writes keys and values as fields of JSON. Text becomes a string. Bytes that are not UTF-8 are written in Base64, in a
 * field whose name has the suffix {@code Base64}.
 */
final class JsonBytes {
    private static final JsonFactory JSON = new JsonFactory();

    private JsonBytes() {}

    static void writeText(JsonGenerator json, String name, byte @Nullable [] bytes) throws IOException {
        if (bytes == null) {
            json.writeNullField(name);
            return;
        }
        String text = utf8(bytes);
        if (text == null) {
            json.writeBinaryField(name + "Base64", bytes);
        } else {
            json.writeStringField(name, text);
        }
    }

    /**
     * Returns the JSON object or array in these bytes, without surrounding whitespace. Returns null if the bytes are
     * not one, or span several lines.
     */
    static @Nullable String container(byte @Nullable [] bytes) {
        String text = bytes == null ? null : utf8(bytes);
        if (text == null) {
            return null;
        }
        String json = text.strip();
        return isContainer(json) ? json : null;
    }

    private static @Nullable String utf8(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            return null;
        }
    }

    /**
     * Returns whether the text is an object or array on one line. Each output line is one record: JSON that spans
     * several lines remains a string.
     */
    private static boolean isContainer(String text) {
        if (text.isEmpty()
                || (text.charAt(0) != '{' && text.charAt(0) != '[')
                || text.indexOf('\n') >= 0
                || text.indexOf('\r') >= 0) {
            return false;
        }
        try (JsonParser parser = JSON.createParser(text)) {
            JsonToken token = parser.nextToken();
            if (token == null) {
                return false;
            }
            parser.skipChildren();
            return parser.nextToken() == null;
        } catch (JacksonException e) {
            return false;
        } catch (IOException e) {
            throw new IllegalStateException("failed to read JSON from an in-memory buffer", e);
        }
    }

    /** Writes a {@link #container} in the format of the generator, which may be YAML. */
    static void copy(String container, JsonGenerator target) throws IOException {
        try (JsonParser parser = JSON.createParser(container)) {
            var unused = parser.nextToken();
            target.copyCurrentStructureExact(parser);
        }
    }
}
