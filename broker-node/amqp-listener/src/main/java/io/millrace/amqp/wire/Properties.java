package io.millrace.amqp.wire;

import io.millrace.fields.ContentProperties;
import io.millrace.fields.Fields;
import io.millrace.fields.MalformedFieldException;
import io.millrace.fields.Property;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a message that the broker acts on. All others are stored and delivered as they arrived.
 *
 * @param priority -1: none
 * @param expiration the time to live in milliseconds, as text
 * @param userId the user that the publisher claims to be
 */
public record Properties(
        int priority,
        @Nullable String expiration,
        @Nullable String userId,
        @Nullable String replyTo,
        Map<String, @Nullable Object> headers) {
    /**
     * Reads and checks the properties that a publisher has sent.
     *
     * @throws AmqpException if they are damaged, or have too many headers
     */
    public static Properties readPublished(byte[] bytes) {
        return read(bytes, ContentProperties::decodePublished);
    }

    /**
     * Reads and checks the properties of a stored message.
     *
     * @throws AmqpException if they are damaged
     */
    public static Properties read(byte[] bytes) {
        return read(bytes, ContentProperties::decode);
    }

    private static Properties read(byte[] bytes, Function<byte[], Map<String, Object>> decoder) {
        try {
            Map<String, Object> all = decoder.apply(bytes);
            return new Properties(
                    (Integer) all.getOrDefault(Property.PRIORITY.key(), -1),
                    (String) all.get(Property.EXPIRATION.key()),
                    (String) all.get(Property.USER_ID.key()),
                    (String) all.get(Property.REPLY_TO.key()),
                    all.get(Property.HEADERS.key()) instanceof Map<?, ?> table ? Fields.named(table) : Map.of());
        } catch (MalformedFieldException e) {
            throw AmqpException.syntaxError(e);
        }
    }

    /** Returns the properties without the parsed headers, which are large and are only needed for routing. */
    public Properties withoutHeaders() {
        return headers.isEmpty() ? this : new Properties(priority, expiration, userId, replyTo, Map.of());
    }

    /** Returns the properties of a message without any. */
    public static byte[] none() {
        return new byte[2];
    }

    /** Returns properties that consist of headers, for a message that came through another protocol. */
    public static byte[] ofHeaders(Map<String, ?> headers) {
        return headers.isEmpty() ? none() : edited(none(), headers, Set.of(), true);
    }

    /**
     * Returns valid properties with other headers. What stays keeps its bytes.
     *
     * @param set new headers, and new values of those that exist
     * @param removed names of headers
     * @param isExpirationKept false: the message does not expire any more
     */
    public static byte[] edited(byte[] properties, Map<String, ?> set, Set<String> removed, boolean isExpirationKept) {
        byte[] edited = ContentProperties.withHeaders(properties, set, removed);
        return isExpirationKept ? edited : ContentProperties.with(edited, Property.EXPIRATION, null);
    }
}
