package io.millrace.cli.command;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.millrace.cli.input.JsonErrors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** The value of an option that takes a JSON object. Integers are longs, and other numbers are doubles. */
public record JsonObject(Map<String, @Nullable Object> fields) {
    public static final JsonObject EMPTY = new JsonObject(Collections.emptyMap());

    /** Parses the option. */
    public static final class Converter implements ITypeConverter<JsonObject> {
        private static final JsonFactory JSON = new JsonFactory().enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION);
        private static final String EXPECTED = "expected one JSON object, such as '{\"name\": \"text\", \"count\": 5}'";

        @Override
        public JsonObject convert(String text) throws IOException {
            try (JsonParser json = JSON.createParser(text)) {
                JsonObject object = json.nextToken() == JsonToken.START_OBJECT ? new JsonObject(object(json)) : null;
                if (object == null || json.nextToken() != null) {
                    throw new TypeConversionException(EXPECTED);
                }
                return object;
            } catch (JacksonException e) {
                throw new TypeConversionException(EXPECTED + ": " + JsonErrors.reason(e));
            }
        }

        private static Map<String, @Nullable Object> object(JsonParser json) throws IOException {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
                json.nextToken();
                fields.put(name, value(json));
            }
            return fields;
        }

        private static List<@Nullable Object> array(JsonParser json) throws IOException {
            List<@Nullable Object> elements = new ArrayList<>();
            while (json.nextToken() != JsonToken.END_ARRAY) {
                elements.add(value(json));
            }
            return elements;
        }

        private static @Nullable Object value(JsonParser json) throws IOException {
            return switch (json.currentToken()) {
                case START_OBJECT -> object(json);
                case START_ARRAY -> array(json);
                case VALUE_NUMBER_INT -> json.getLongValue();
                case VALUE_NUMBER_FLOAT -> json.getDoubleValue();
                case VALUE_TRUE, VALUE_FALSE -> json.getBooleanValue();
                case VALUE_NULL -> null;
                default -> json.getText();
            };
        }
    }
}
