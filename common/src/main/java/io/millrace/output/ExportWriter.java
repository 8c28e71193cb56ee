package io.millrace.output;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamWriteFeature;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Writes one record as a line of an export: a JSON object from which {@code produce} restores the record byte for byte.
 * Call {@link #position}, {@link #content}, {@link #header} for each header, and {@link #end}. Not thread safe.
 *
 * <p>Text becomes a string. Bytes that are not UTF-8 are written in Base64, in a field whose name has the suffix
 * {@code Base64}. A value that is a JSON object or array on one line is embedded as it is, so that
 * {@code jq .value.delay} works. White space around it is in {@code valuePrefix} and {@code valueSuffix}.
 */
public final class ExportWriter implements Closeable {
    /**
     * What a failed export writes last to a pipe, whose reader cannot see the exit code. It is white space without a line
     * end, so that it is no record for other readers of JSON, even if a later export is appended to it.
     */
    public static final String FAILURE_MARK = " \t ";

    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CHARSET_DETECTION)
            .disable(StreamWriteFeature.AUTO_CLOSE_TARGET)
            .disable(StreamWriteFeature.FLUSH_PASSED_TO_STREAM)
            .build();

    private final JsonGenerator json;
    private boolean hasOpenHeaders;

    public ExportWriter(OutputStream out) throws IOException {
        json = JSON.createGenerator(out);
    }

    /** Tells the reader of a pipe that the export is incomplete. */
    public static void markFailure(StandardOutput out) {
        if (out.isPipe()) {
            try {
                out.write(FAILURE_MARK.getBytes(StandardCharsets.UTF_8));
            } catch (IOException e) {
                // The reader has ended, so nobody needs the mark.
            }
        }
    }

    public void position(String topic, int partition, long offset, long timestampMillis, int leaderEpoch)
            throws IOException {
        json.writeStartObject();
        json.writeStringField("topic", topic);
        json.writeNumberField("partition", partition);
        json.writeNumberField("offset", offset);
        json.writeStringField("timestamp", Instant.ofEpochMilli(timestampMillis).toString());
        json.writeNumberField("leaderEpoch", leaderEpoch);
    }

    public void content(byte @Nullable [] key, byte @Nullable [] value) throws IOException {
        writeBytes(json, "key", key);
        Embedded embedded = value == null ? null : Embedded.of(value);
        if (embedded == null) {
            writeBytes(json, "value", value);
            return;
        }
        json.writeFieldName("value");
        json.writeRawValue(embedded.json());
        embedded.writeSpace(json);
    }

    public void header(String key, byte @Nullable [] value) throws IOException {
        if (!hasOpenHeaders) {
            json.writeArrayFieldStart("headers");
            hasOpenHeaders = true;
        }
        json.writeStartObject();
        json.writeStringField("key", key);
        writeBytes(json, "value", value);
        json.writeEndObject();
    }

    /** Returns the generator for further fields, which follow the headers. */
    public JsonGenerator fields() throws IOException {
        if (hasOpenHeaders) {
            json.writeEndArray();
            hasOpenHeaders = false;
        }
        return json;
    }

    public void end() throws IOException {
        fields().writeEndObject();
        json.writeRaw('\n');
    }

    /** Writes the line to the stream, which stays open. */
    @Override
    public void close() throws IOException {
        json.close();
    }

    /** Writes a field with null, with text, or with Base64. */
    public static void writeBytes(JsonGenerator json, String name, byte @Nullable [] bytes) throws IOException {
        String text = bytes == null ? null : text(bytes);
        if (bytes != null && text == null) {
            json.writeBinaryField(name + "Base64", bytes);
        } else {
            json.writeStringField(name, text);
        }
    }

    /** Returns null unless the bytes are UTF-8. */
    private static @Nullable String text(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            return null;
        }
    }

    /** A value that is a JSON object or array on one line, and the white space before and after it. */
    public record Embedded(String prefix, String json, String suffix) {
        /** Returns null for any other value. */
        public static @Nullable Embedded of(byte[] value) throws IOException {
            int start = 0;
            int end = value.length;
            while (start < end && isSpace(value[start])) {
                start++;
            }
            while (start < end && isSpace(value[end - 1])) {
                end--;
            }
            String text = start < end && (value[start] == '{' || value[start] == '[') ? text(value) : null;
            if (text == null) {
                return null;
            }
            int suffixAt = text.length() - (value.length - end);
            String json = text.substring(start, suffixAt);
            return json.indexOf('\n') < 0 && json.indexOf('\r') < 0 && isOneValue(value)
                    ? new Embedded(text.substring(0, start), json, text.substring(suffixAt))
                    : null;
        }

        private static boolean isSpace(byte each) {
            return each == ' ' || each == '\t' || each == '\r' || each == '\n';
        }

        /** Parses the bytes, as an import does: Jackson's parser of strings accepts more. */
        private static boolean isOneValue(byte[] value) throws IOException {
            try (JsonParser parser = JSON.createParser(value)) {
                return parser.nextToken() != null && parser.skipChildren().nextToken() == null;
            } catch (JacksonException e) {
                return false;
            }
        }

        /** Writes the fields for the white space, if there is any. */
        public void writeSpace(JsonGenerator target) throws IOException {
            if (!prefix.isEmpty()) {
                target.writeStringField("valuePrefix", prefix);
            }
            if (!suffix.isEmpty()) {
                target.writeStringField("valueSuffix", suffix);
            }
        }
    }
}
