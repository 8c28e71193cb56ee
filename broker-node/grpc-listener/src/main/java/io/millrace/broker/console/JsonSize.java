package io.millrace.broker.console;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.millrace.broker.rpc.transport.ParsedSize;
import java.io.IOException;
import java.io.Reader;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Counts a request in JSON for {@link ParsedSize}, in linear time. Protobuf's parser builds a tree of the whole text
 * before it checks anything, so this comes first, with the same tokenizer.
 */
record JsonSize(JsonReader json, ParsedSize size) {
    /** A value in the parser's tree, with its entry in an object or array. */
    private static final int NODE_BYTES = 96;

    /** An object or array in that tree, without its values. */
    private static final int CONTAINER_BYTES = 96;

    /** The parser expands each number to all its digits, in quadratic time. */
    private static final int MAX_NUMBER_CHARS = 100;

    private static final Pattern LARGE_EXPONENT = Pattern.compile("[\\p{Nd}.][eE][+-]?\\p{Nd}{4}");

    /**
     * Counts one request.
     *
     * @throws IOException the text is malformed
     * @throws io.millrace.error.FaultException INVALID_REQUEST: it exceeds a limit
     */
    static void count(Descriptor type, Reader text, ParsedSize size) throws IOException {
        JsonReader json = new JsonReader(text);
        json.setStrictness(Strictness.LENIENT);
        if (json.peek() != JsonToken.BEGIN_OBJECT) {
            throw new IOException("Expected a JSON object.");
        }
        new JsonSize(json, size).object(type, 0);
    }

    /** @param type null: the object is not expected here, and the parser will refuse it */
    private void object(@Nullable Descriptor type, int depth) throws IOException {
        size.addBytes(CONTAINER_BYTES);
        boolean isMap = type != null && type.getOptions().getMapEntry();
        json.beginObject();
        for (int ordinal = 1; json.hasNext(); ordinal++) {
            String name = json.nextName();
            if (type != null && isMap) {
                checkNumber(type.findFieldByName("key"), name);
                size.addBytes(2 * NODE_BYTES);
                value(type.findFieldByName("value"), ordinal, depth);
            } else {
                value(type == null ? null : field(type, name), 1, depth);
            }
        }
        json.endObject();
    }

    private static @Nullable FieldDescriptor field(Descriptor type, String name) {
        for (FieldDescriptor field : type.getFields()) {
            if (field.getName().equals(name) || field.getJsonName().equals(name)) {
                return field;
            }
        }
        return null;
    }

    private void value(@Nullable FieldDescriptor field, int ordinal, int depth) throws IOException {
        size.addBytes(NODE_BYTES);
        JsonToken token = json.peek();
        // An array is no element itself, but it counts as a level.
        size.add(token == JsonToken.BEGIN_ARRAY ? null : field, ordinal, depth);
        switch (token) {
            case BEGIN_OBJECT -> {
                boolean isMessage = field != null && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
                object(field != null && isMessage ? field.getMessageType() : null, depth + 1);
            }
            case BEGIN_ARRAY -> {
                json.beginArray();
                for (int element = 1; json.hasNext(); element++) {
                    value(field, element, json.peek() == JsonToken.BEGIN_ARRAY ? depth + 1 : depth);
                }
                json.endArray();
            }
            case NUMBER, STRING -> {
                if (isNumber(field)) {
                    checkNumber(field, json.nextString());
                } else {
                    json.skipValue();
                }
            }
            default -> json.skipValue();
        }
    }

    private static boolean isNumber(@Nullable FieldDescriptor field) {
        return field != null
                && switch (field.getJavaType()) {
                    case INT, LONG, FLOAT, DOUBLE, ENUM -> true;
                    default -> false;
                };
    }

    private static void checkNumber(@Nullable FieldDescriptor field, String text) throws IOException {
        if (field != null
                && isNumber(field)
                && (text.length() > MAX_NUMBER_CHARS
                        || LARGE_EXPONENT.matcher(text).find())) {
            throw new IOException("The numeric value of " + field.getJsonName() + " is too long.");
        }
    }
}
