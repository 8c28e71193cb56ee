package io.millrace.broker.metadata.link;

import com.google.common.base.Splitter;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.name.TopicName;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A link, which copies topics and group offsets from another cluster. Immutable.
 *
 * @param source the name of the brokers' file with the source's address and credentials
 * @param namespace of the mirrored topics and the groups
 * @param topics patterns for the source's topics, in which {@code *} matches any characters
 * @param groups patterns for the groups whose offsets are copied
 * @param prefix precedes the source's name in the name of each mirrored topic
 */
public record LinkEntry(
        String name,
        String source,
        String sourceClusterId,
        Namespace namespace,
        List<String> topics,
        List<String> groups,
        String prefix,
        boolean paused) {
    private static final int MAX_NAME_LENGTH = 64;

    /** For all patterns of a link together, since every metadata change sends the links to all brokers. */
    private static final int MAX_PATTERNS_LENGTH = 4_096;

    public LinkEntry {
        topics = List.copyOf(topics);
        groups = List.copyOf(groups);
    }

    public LinkEntry withPaused(boolean next) {
        return new LinkEntry(name, source, sourceClusterId, namespace, topics, groups, prefix, next);
    }

    public LinkEntry withSourceClusterId(String next) {
        return new LinkEntry(name, source, next, namespace, topics, groups, prefix, paused);
    }

    /** Whether the link copies a topic of the source. Kafka's internal topics are never copied. */
    public boolean matchesTopic(String sourceName) {
        return !sourceName.startsWith("__") && topics.stream().anyMatch(pattern -> matches(pattern, sourceName));
    }

    public boolean matchesGroup(String group) {
        return groups.stream().anyMatch(pattern -> matches(pattern, group));
    }

    /** Returns the name of the mirror of a source's topic. */
    public QualifiedName target(String sourceName) {
        return namespace.qualify(prefix + sourceName);
    }

    /** Returns the name at the source of a topic that the link would create here; null: it would not. */
    public @Nullable String sourceName(QualifiedName target) {
        if (!target.namespace().equals(namespace) || !target.name().startsWith(prefix)) {
            return null;
        }
        String sourceName = target.name().substring(prefix.length());
        return matchesTopic(sourceName) ? sourceName : null;
    }

    /** Returns the patterns that are plain names. */
    public static List<String> literals(List<String> patterns) {
        return patterns.stream().filter(pattern -> !pattern.contains("*")).toList();
    }

    public static boolean matches(String pattern, String text) {
        List<String> parts = Splitter.on('*').splitToList(pattern);
        if (parts.size() == 1 || !text.startsWith(parts.get(0))) {
            return pattern.equals(text);
        }
        int next = parts.get(0).length();
        for (String part : parts.subList(1, parts.size() - 1)) {
            int found = text.indexOf(part, next);
            if (found < 0) {
                return false;
            }
            next = found + part.length();
        }
        return text.substring(next).endsWith(parts.get(parts.size() - 1));
    }

    /** Returns why the link is invalid; null: it is valid. */
    public @Nullable Fault fault() {
        String reason = reason();
        return reason == null ? null : Fault.of(ErrorCode.INVALID_REQUEST, resource(), reason);
    }

    private @Nullable String reason() {
        if (!isName(name)) {
            return "The name of a link must have 1 to " + MAX_NAME_LENGTH + " characters from a-z A-Z 0-9 . _ -";
        }
        if (!prefix.isEmpty() && !isName(prefix + "x")) {
            return "A prefix must have fewer than " + MAX_NAME_LENGTH + " characters from a-z A-Z 0-9 . _ -";
        }
        if (topics.isEmpty() || !topics.stream().allMatch(pattern -> TopicName.isLegal(pattern.replace('*', 'x')))) {
            return "A link needs at least one topic pattern. A pattern is a topic name in which * matches any"
                    + " characters, such as 'orders-*'. It is not a regular expression.";
        }
        if (groups.stream()
                .anyMatch(pattern -> pattern.isEmpty() || GroupName.fault(namespace.qualify(pattern)) != null)) {
            return "A group pattern must not be empty, and must have no control characters.";
        }
        if (Stream.concat(topics.stream(), groups.stream())
                        .mapToLong(String::length)
                        .sum()
                > MAX_PATTERNS_LENGTH) {
            return "The patterns of a link can have " + MAX_PATTERNS_LENGTH
                    + " characters in total. Use * to match several names, or create another link.";
        }
        return null;
    }

    private static boolean isName(String text) {
        return text.length() <= MAX_NAME_LENGTH && TopicName.isLegal(text);
    }

    /** Returns the name of the link in faults. */
    public String resource() {
        return resource(name);
    }

    public static String resource(String name) {
        return isName(name) ? "link/" + name : "link";
    }

    /** Returns the fault for a name that no link has. */
    public static Fault unknown(String name) {
        return Fault.of(
                ErrorCode.UNKNOWN_LINK,
                resource(name),
                "There is no such link. List the links with: millrace mirror list");
    }
}
