package io.millrace.broker.name;

import com.google.common.base.CharMatcher;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The rules for the names of topics and queues. Pure. */
public final class TopicName {
    public static final int MAX_LENGTH = 249;
    public static final int MAX_QUEUE_BYTES = 255;
    private static final CharMatcher ILLEGAL = CharMatcher.inRange('a', 'z')
            .or(CharMatcher.inRange('A', 'Z'))
            .or(CharMatcher.inRange('0', '9'))
            .or(CharMatcher.anyOf("._-"))
            .negate()
            .precomputed();

    /** Kafka's internal topics. Its clients and tools read them in formats of their own. */
    private static final Set<String> RESERVED =
            Set.of("__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata");

    private TopicName() {}

    /** Returns why a topic must not have this name; null: it may. */
    public static @Nullable Fault fault(String name) {
        if (!isLegal(name)) {
            return refused(
                    name,
                    "A topic name must have 1 to " + MAX_LENGTH
                            + " characters from a-z A-Z 0-9 . _ - and must not be '.' or '..'.");
        }
        if (RESERVED.contains(name)) {
            return refused(
                    name,
                    "The name is reserved, because Apache Kafka uses it for an internal topic. Choose another name.");
        }
        return null;
    }

    /** Whether a name has only printable characters. Control characters could forge lines of a log. */
    private static boolean isFree(String name, int maxBytes) {
        int bytes = name.getBytes(StandardCharsets.UTF_8).length;
        return bytes > 0 && bytes <= maxBytes && name.codePoints().noneMatch(TopicName::isControl);
    }

    private static String printable(String name) {
        return shown(name).replaceAll("[\\p{Cntrl}\\p{Zl}\\p{Zp}]", "?");
    }

    private static boolean isControl(int character) {
        int type = Character.getType(character);
        return type == Character.CONTROL
                || type == Character.LINE_SEPARATOR
                || type == Character.PARAGRAPH_SEPARATOR
                || type == Character.SURROGATE;
    }

    /**
     * Returns why a queue must not have this name; null: it may. Programs for RabbitMQ use names with any characters.
     */
    public static @Nullable Fault queueFault(String name) {
        return isFree(name, MAX_QUEUE_BYTES)
                ? null
                : Fault.of(
                        ErrorCode.INVALID_QUEUE_NAME,
                        "queue/" + printable(name),
                        "A queue name must have 1 to " + MAX_QUEUE_BYTES
                                + " bytes in UTF-8 and no control characters.");
    }

    /** Returns a text with a hyphen in place of the characters that the name of a topic must not have. */
    public static String withLegalCharacters(String text) {
        return ILLEGAL.replaceFrom(text, '-');
    }

    /** Whether the length and the characters of a topic name are valid. It may still be reserved. */
    public static boolean isLegal(String name) {
        return !name.isEmpty()
                && name.length() <= MAX_LENGTH
                && ILLEGAL.matchesNoneOf(name)
                && !name.equals(".")
                && !name.equals("..");
    }

    private static Fault refused(String name, String why) {
        return Fault.of(ErrorCode.INVALID_TOPIC_NAME, "topic/" + shown(name), why);
    }

    private static String shown(String name) {
        return name.length() <= MAX_LENGTH ? name : name.substring(0, MAX_LENGTH) + "…";
    }
}
