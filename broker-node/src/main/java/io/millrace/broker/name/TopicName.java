package io.millrace.broker.name;

import com.google.common.base.CharMatcher;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** The rules for the names of topics, groups and queues. Pure. */
public final class TopicName {
    public static final int MAX_LENGTH = 249;
    private static final int MAX_QUEUE_BYTES = 255;
    private static final CharMatcher ILLEGAL = CharMatcher.inRange('a', 'z')
            .or(CharMatcher.inRange('A', 'Z'))
            .or(CharMatcher.inRange('0', '9'))
            .or(CharMatcher.anyOf("._-"))
            .negate()
            .precomputed();

    private TopicName() {}

    /** Returns why a topic must not have this name; null: it may. */
    public static @Nullable Fault fault(String name) {
        if (!isLegal(name)) {
            return refused(
                    name,
                    "A topic name has 1 to " + MAX_LENGTH
                            + " of the characters a-z A-Z 0-9 . _ - and is not '.' or '..'.");
        }
        if (name.startsWith("__")) {
            return refused(name, "Names that begin with '__' are reserved; choose another.");
        }
        return null;
    }

    /** Returns why a group must not have this name; null: it may. Programs for Kafka use names with any characters. */
    public static @Nullable Fault groupFault(QualifiedName group) {
        String name = group.name();
        int maxBytes = MAX_LENGTH - (group.key().length() - name.length()); // shards store it with its namespace
        return isFree(name, maxBytes)
                ? null
                : Fault.of(
                        ErrorCode.INVALID_GROUP_NAME,
                        GroupName.resource(printable(name)),
                        "A group name has 1 to " + maxBytes + " bytes in UTF-8 and no control characters.");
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
                        "A queue name has 1 to " + MAX_QUEUE_BYTES + " bytes in UTF-8 and no control characters.");
    }

    /** Whether a cluster with formats 1 can have a queue of this name. */
    public static boolean isOldQueueName(String name) {
        return isLegal(name);
    }

    /** Returns a text with a hyphen in place of the characters that the name of a topic must not have. */
    public static String withLegalCharacters(String text) {
        return ILLEGAL.replaceFrom(text, '-');
    }

    private static boolean isLegal(String name) {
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
