package io.millrace.amqp.route;

import io.millrace.amqp.route.Binding.Destination;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An exchange, with its bindings prepared for the search. Immutable. */
public final class ExchangeMatcher {
    private final boolean isInternal;
    private final boolean isDelaying;
    private final @Nullable String alternate;
    private final Function<Search, Collection<Destination>> matcher;

    /** The types of exchanges. */
    public enum Type {
        DIRECT,
        FANOUT,
        TOPIC,
        HEADERS,
        CONSISTENT_HASH;

        /** Returns a type by its name in the protocol; null: there is none. */
        public static @Nullable Type of(String name) {
            for (Type type : values()) {
                if (type.text().equals(name)) {
                    return type;
                }
            }
            return null;
        }

        public String text() {
            return this == CONSISTENT_HASH ? "x-consistent-hash" : name().toLowerCase(Locale.ROOT);
        }

        /** Returns why a binding's arguments are invalid; null: they are valid. */
        public @Nullable String problem(Map<String, @Nullable Object> arguments) {
            return this == HEADERS ? HeadersCondition.problem(arguments) : null;
        }
    }

    /**
     * @param isInternal clients cannot publish to it
     * @param alternate the exchange for messages that match no binding; null: there is none
     */
    public ExchangeMatcher(ExchangeKind kind, boolean isInternal, @Nullable String alternate, List<Binding> bindings) {
        this.isInternal = isInternal;
        this.isDelaying = kind.isDelaying();
        this.alternate = alternate;
        this.matcher = switch (kind.type()) {
            case DIRECT -> byKey(bindings);
            case FANOUT -> all(bindings);
            case TOPIC -> byPattern(bindings);
            case HEADERS -> byHeaders(bindings);
            case CONSISTENT_HASH -> new ConsistentHash(kind.arguments(), bindings)::route;
        };
    }

    private static Function<Search, Collection<Destination>> byKey(List<Binding> bindings) {
        Map<String, Set<Destination>> byKey = new LinkedHashMap<>();
        bindings.forEach(one ->
                byKey.computeIfAbsent(one.key(), key -> new LinkedHashSet<>()).add(one.to()));
        return search -> search.keys().size() == 1
                ? byKey.getOrDefault(search.keys().get(0), Set.of())
                : search.keys().stream()
                        .distinct()
                        .flatMap(key -> byKey.getOrDefault(key, Set.of()).stream())
                        .distinct()
                        .toList();
    }

    private static Function<Search, Collection<Destination>> all(List<Binding> bindings) {
        List<Destination> all = bindings.stream().map(Binding::to).distinct().toList();
        return search -> all;
    }

    private static Function<Search, Collection<Destination>> byPattern(List<Binding> bindings) {
        TopicPattern patterns = TopicPattern.of(bindings);
        return search -> {
            Set<Destination> found = new LinkedHashSet<>();
            search.keys().forEach(key -> patterns.match(key, search, found));
            return found;
        };
    }

    private static Function<Search, Collection<Destination>> byHeaders(List<Binding> bindings) {
        List<Map.Entry<Destination, HeadersCondition>> matches = bindings.stream()
                .map(one -> Map.entry(one.to(), new HeadersCondition(one.arguments())))
                .toList();
        return search -> matches.stream()
                .filter(one -> one.getValue().matches(search))
                .map(Map.Entry::getKey)
                .distinct()
                .toList();
    }

    public boolean isInternal() {
        return isInternal;
    }

    boolean isDelaying() {
        return isDelaying;
    }

    @Nullable
    String alternate() {
        return alternate;
    }

    Collection<Destination> route(Search search) {
        search.spend(search.keys().size());
        return matcher.apply(search);
    }
}
