package io.millrace.cli.output;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Header;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Prints each record as one JSON object on one line. Not thread safe. A value that is a JSON object or array is
 * embedded as it is, so that {@code jq .value.delay} works. Other text is a JSON string. Bytes that are not UTF-8 are
 * in {@code valueBase64}; key and headers have the same form.
 */
final class JsonRecordFormat implements RecordFormat {
    private static final JsonFactory JSON = new JsonFactory().disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET);

    @Override
    public void write(ConsumerRecord record, OutputStream out) throws IOException {
        try (JsonGenerator json = JSON.createGenerator(out)) {
            json.disable(JsonGenerator.Feature.FLUSH_PASSED_TO_STREAM);
            json.writeStartObject();
            json.writeStringField("topic", record.topic());
            json.writeNumberField("partition", record.partition());
            json.writeNumberField("offset", record.offset());
            json.writeStringField(
                    "timestamp", Instant.ofEpochMilli(record.timestampMillis()).toString());
            json.writeNumberField("leaderEpoch", record.leaderEpoch());
            JsonBytes.writeText(json, "key", record.key());
            value(json, record.value());
            if (!record.headers().isEmpty()) {
                json.writeArrayFieldStart("headers");
                for (Header header : record.headers()) {
                    json.writeStartObject();
                    json.writeStringField("key", header.key());
                    JsonBytes.writeText(json, "value", header.value());
                    json.writeEndObject();
                }
                json.writeEndArray();
                AmqpEnvelope.write(json, record.headers());
            }
            json.writeEndObject();
        }
        out.write('\n');
    }

    private static void value(JsonGenerator json, byte @Nullable [] value) throws IOException {
        String container = JsonBytes.container(value);
        if (container != null) {
            json.writeFieldName("value");
            json.writeRawValue(container);
        } else {
            JsonBytes.writeText(json, "value", value);
        }
    }
}
