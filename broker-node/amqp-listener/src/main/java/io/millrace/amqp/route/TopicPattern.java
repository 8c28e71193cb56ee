package io.millrace.amqp.route;

import io.millrace.amqp.route.Binding.Destination;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The beginning of patterns for routing keys, with all their continuations. A pattern has words between dots; * is one
 * word, and # any number of words, also none. The cost of a search rises with the length of the key and with the
 * patterns that match its beginning, not with their number.
 */
final class TopicPattern {
    private final boolean isRepeated;

    // Most nodes have one successor and no destination. They get no mutable collections, which are larger.
    private Map<String, TopicPattern> next = Map.of();
    private Set<Destination> destinations = Set.of();

    private TopicPattern(boolean isRepeated) {
        this.isRepeated = isRepeated;
    }

    static TopicPattern of(List<Binding> bindings) {
        TopicPattern root = new TopicPattern(false);
        for (Binding binding : bindings) {
            TopicPattern end = root;
            for (String word : words(binding.key())) {
                end = end.successor(word);
            }
            if (end.destinations.isEmpty()) {
                end.destinations = new LinkedHashSet<>(2);
            }
            end.destinations.add(binding.to());
        }
        return root;
    }

    private TopicPattern successor(String word) {
        TopicPattern known = next.get(word);
        if (known != null) {
            return known;
        }
        TopicPattern added = new TopicPattern(word.equals("#"));
        if (next.isEmpty()) {
            next = Map.of(word, added);
        } else {
            next = next.size() == 1 ? new HashMap<>(next) : next;
            next.put(word, added);
        }
        return added;
    }

    private static List<String> words(String key) {
        return key.isEmpty() ? List.of() : List.of(key.split("\\.", -1));
    }

    /** Returns why a key does not match a pattern. */
    static String mismatch(String pattern, String key) {
        List<String> wanted = words(pattern);
        List<String> given = words(key);
        int fixed = wanted.contains("#") ? wanted.indexOf("#") : wanted.size();
        for (int i = 0; i < Math.min(fixed, given.size()); i++) {
            if (!wanted.get(i).equals("*") && !wanted.get(i).equals(given.get(i))) {
                return "word " + (i + 1) + " of the key is '" + given.get(i) + "', not '" + wanted.get(i) + "'"
                        + (hasWildcard(wanted.get(i)) ? "; a wildcard must be a whole word" : "");
            }
        }
        if (fixed < wanted.size() && fixed <= given.size()) {
            return "the key does not end with '" + String.join(".", wanted.subList(fixed + 1, wanted.size())) + "'";
        }
        return "the key has " + given.size() + (given.size() == 1 ? " word" : " words") + ", but the pattern requires "
                + (fixed < wanted.size() ? "more" : fixed);
    }

    static boolean hasWildcard(String text) {
        return text.contains("*") || text.contains("#");
    }

    /** Adds the destinations of all patterns that match a routing key to {@code found}. */
    void match(String key, Search search, Set<Destination> found) {
        search.spend(key.length());
        Set<TopicPattern> reached = new HashSet<>();
        reach(this, reached);
        for (String word : words(key)) {
            search.spend(reached.size());
            Set<TopicPattern> further = new HashSet<>();
            for (TopicPattern each : reached) {
                if (each.isRepeated) {
                    reach(each, further);
                }
                if (!word.equals("*") && !word.equals("#")) { // in a key, these are no wildcards
                    reach(each.next.get(word), further);
                }
                reach(each.next.get("*"), further);
            }
            reached = further;
        }
        for (TopicPattern each : reached) {
            search.spend(1 + each.destinations.size());
            found.addAll(each.destinations);
        }
    }

    /** Adds a place in the patterns, and those behind it that need no further word. */
    private static void reach(@Nullable TopicPattern place, Set<TopicPattern> reached) {
        TopicPattern each = place;
        while (each != null && reached.add(each)) {
            each = each.next.get("#");
        }
    }
}
