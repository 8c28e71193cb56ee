package io.millrace.protocol;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds fields of a newer release in a message, at any depth. Pure. */
public final class UnknownFields {
    private UnknownFields() {}

    /** @param unknown as {@link #find} returns it */
    public record Parsed<M extends Message>(
            M message, @Nullable String unknown) {}

    /**
     * Parses a message and checks it. A message that is as long as its known fields has no others. Only a longer one is
     * searched, since the search uses reflection and is slow.
     */
    public static <M extends Message> Parsed<M> parse(Parser<M> parser, byte[] bytes)
            throws InvalidProtocolBufferException {
        M known = DiscardUnknownFieldsParser.wrap(parser).parseFrom(bytes);
        if (known.getSerializedSize() == bytes.length) {
            return new Parsed<>(known, null);
        }
        M whole = parser.parseFrom(bytes);
        return new Parsed<>(whole, search(whole));
    }

    /** Returns the type of a message that contains an unknown field; null: there is none. */
    public static @Nullable String find(Message message) {
        try {
            return parse(message.getParserForType(), message.toByteArray()).unknown();
        } catch (InvalidProtocolBufferException e) {
            return search(message);
        }
    }

    private static @Nullable String search(Message message) {
        if (!message.getUnknownFields().isEmpty()) {
            return message.getDescriptorForType().getName();
        }
        for (Object value : message.getAllFields().values()) {
            for (Object each : value instanceof List<?> all ? all : List.of(value)) {
                String found = each instanceof Message inner ? search(inner) : null;
                if (found != null) {
                    return found;
                }
            }
        }
        return null;
    }
}
