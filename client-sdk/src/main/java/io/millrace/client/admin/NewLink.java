package io.millrace.client.admin;

import java.util.List;

/**
 * A link for {@link Mirrors#create}. Immutable. In a pattern, {@code *} matches any characters.
 *
 * <pre>{@code NewLink.of("old", "kafka-prod").topics("orders-*").groups("*")}</pre>
 */
public record NewLink(String name, String source, List<String> topics, List<String> groups, String prefix) {
    public NewLink {
        topics = List.copyOf(topics);
        groups = List.copyOf(groups);
    }

    /** @param source the brokers read {@code SOURCE.properties} in their directory {@code mirror.sources} */
    public static NewLink of(String name, String source) {
        return new NewLink(name, source, List.of(), List.of(), "");
    }

    /** Selects the source's topics. At least one pattern is required. */
    public NewLink topics(String... patterns) {
        return new NewLink(name, source, List.of(patterns), groups, prefix);
    }

    /** Selects the groups whose offsets are copied. Default: none. */
    public NewLink groups(String... patterns) {
        return new NewLink(name, source, topics, List.of(patterns), prefix);
    }

    /** Puts a text before the name of each mirrored topic. */
    public NewLink prefix(String text) {
        return new NewLink(name, source, topics, groups, text);
    }
}
