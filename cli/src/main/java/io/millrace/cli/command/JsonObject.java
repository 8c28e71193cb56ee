package io.millrace.cli.command;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.millrace.cli.input.JsonErrors;
import java.io.IOException;
import java.util.Collections;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** The value of an option that takes a JSON object. Integers are longs, and other numbers are doubles. */
public record JsonObject(Map<String, @Nullable Object> fields) {
    public static final JsonObject EMPTY = new JsonObject(Collections.emptyMap());

    /** Parses the option. */
    public static final class Converter implements ITypeConverter<JsonObject> {
        private static final ObjectReader JSON = JsonMapper.builder()
                .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                .enable(DeserializationFeature.USE_LONG_FOR_INTS)
                .build()
                .readerForMapOf(Object.class);
        private static final String EXPECTED = "expected one JSON object, such as '{\"name\": \"text\", \"count\": 5}'";

        @Override
        public JsonObject convert(String text) throws IOException {
            try (JsonParser json = JSON.createParser(text)) {
                JsonObject object =
                        json.nextToken() == JsonToken.START_OBJECT ? new JsonObject(JSON.readValue(json)) : null;
                if (object == null || json.nextToken() != null) {
                    throw new TypeConversionException(EXPECTED);
                }
                return object;
            } catch (JacksonException e) {
                throw new TypeConversionException(EXPECTED + ": " + JsonErrors.reason(e));
            }
        }
    }
}
