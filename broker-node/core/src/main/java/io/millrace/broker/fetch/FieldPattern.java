package io.millrace.broker.fetch;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;

/** Tests one field of JSON values. It parses a value only up to that field, and builds no tree. Immutable. */
public final class FieldPattern {
    /** Names are not cached, since records choose them. */
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    private final JsonPointer path;
    private final @Nullable String expected;
    private final @Nullable BigDecimal expectedNumber;

    /**
     * @param path a JSON Pointer, or names and indexes separated by dots
     * @param expected null: any value
     */
    public FieldPattern(String path, @Nullable String expected) {
        this.path = JsonPointer.compile(
                path.startsWith("/")
                        ? path
                        : "/" + path.replace("~", "~0").replace("/", "~1").replace('.', '/'));
        this.expected = expected;
        this.expectedNumber = expected == null ? null : number(expected);
    }

    private static @Nullable BigDecimal number(String text) {
        try {
            return new BigDecimal(text);
        } catch (NumberFormatException e) {
            return null;
        }
    }

    /** Returns false for a value that is not JSON. */
    public boolean matches(byte @Nullable [] value) {
        if (value == null || !startsContainer(value)) {
            return false;
        }
        try (JsonParser json = JSON.createParser(value)) {
            json.nextToken();
            for (JsonPointer rest = path; !rest.matches(); rest = rest.tail()) {
                if (!enter(json, rest)) {
                    return false;
                }
            }
            return isExpected(json);
        } catch (IOException | NumberFormatException e) {
            return false;
        }
    }

    /** Avoids an exception for each record of a topic without JSON. Skips white space and a byte order mark. */
    private static boolean startsContainer(byte[] value) {
        for (byte next : value) {
            if (next > ' ') {
                return next == '{' || next == '[';
            }
        }
        return false;
    }

    /** Moves from the start of a value to its child with the first name of the path; false: there is none. */
    private static boolean enter(JsonParser json, JsonPointer path) throws IOException {
        if (json.currentToken() == JsonToken.START_OBJECT) {
            for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
                json.nextToken();
                if (path.matchesProperty(name)) {
                    return true;
                }
                json.skipChildren();
            }
        } else if (json.currentToken() == JsonToken.START_ARRAY) {
            for (int index = 0; json.nextToken() != JsonToken.END_ARRAY; index++) {
                if (path.matchesElement(index)) {
                    return true;
                }
                json.skipChildren();
            }
        }
        return false;
    }

    private boolean isExpected(JsonParser json) throws IOException {
        if (expected == null) {
            return true;
        }
        return json.currentToken().isNumeric()
                ? expectedNumber != null && expectedNumber.compareTo(json.getDecimalValue()) == 0
                : json.currentToken().isScalarValue() && expected.equals(json.getText());
    }
}
