package io.millrace.broker.fetch;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;

/** Tests one field of JSON values. It parses a value only as far as necessary, and builds no tree. Immutable. */
public final class FieldPattern {
    /** Names are not cached, since records choose them. */
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    /** The result for one value. */
    public enum Result {
        MATCH,
        MISMATCH,
        NOT_JSON
    }

    /** This separates the names of a JSON Pointer, so that they never match a part of a name with dots. */
    private static final char EXACT_SEPARATOR = '\0';

    /** The names and indexes, each followed by the separator. */
    private final String path;

    private final char separator;

    /** Whether several fields can have the path, as those of {@code {"a.b":1,"a":{"b":2}}} do. */
    private final boolean isAmbiguous;

    private final @Nullable String expected;
    private final @Nullable BigDecimal expectedNumber;

    /**
     * @param path a JSON Pointer, or names and indexes separated by dots
     * @param expected the value of the field, or null for any value
     */
    public FieldPattern(String path, @Nullable String expected) {
        boolean isPointer = path.startsWith("/");
        this.separator = isPointer ? EXACT_SEPARATOR : '.';
        this.path = isPointer ? names(JsonPointer.compile(path)) : path + separator;
        this.isAmbiguous = !isPointer && path.contains(".");
        this.expected = expected;
        this.expectedNumber = expected == null ? null : number(expected);
    }

    private static String names(JsonPointer pointer) {
        StringBuilder names = new StringBuilder();
        for (JsonPointer rest = pointer; !rest.matches(); rest = rest.tail()) {
            names.append(rest.getMatchingProperty()).append(EXACT_SEPARATOR);
        }
        return names.toString();
    }

    private static @Nullable BigDecimal number(String text) {
        try {
            return new BigDecimal(text);
        } catch (NumberFormatException e) {
            return null;
        }
    }

    public Result test(byte[] value) {
        if (!startsContainer(value)) {
            return Result.NOT_JSON;
        }
        try (JsonParser json = JSON.createParser(value)) {
            json.nextToken();
            return matches(json, 0) ? Result.MATCH : Result.MISMATCH;
        } catch (IOException | NumberFormatException e) {
            return Result.NOT_JSON;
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

    /** Whether the value at which the parser is has the part of the path that begins at an index. */
    private boolean matches(JsonParser json, int from) throws IOException {
        if (from == path.length()) {
            return isExpected(json);
        }
        if (!json.currentToken().isStructStart()) {
            return false;
        }
        boolean isArray = json.currentToken() == JsonToken.START_ARRAY;
        for (int index = 0; !json.nextValue().isStructEnd(); index++) {
            String name = isArray ? Integer.toString(index) : json.currentName();
            int end = from + name.length();
            if (end < path.length() && path.charAt(end) == separator && path.startsWith(name, from)) {
                boolean isFound = matches(json, end + 1);
                if (isFound || !isAmbiguous) {
                    return isFound;
                }
            }
            json.skipChildren();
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
