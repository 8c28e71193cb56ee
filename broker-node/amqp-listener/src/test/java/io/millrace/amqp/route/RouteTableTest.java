package io.millrace.amqp.route;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.amqp.route.Binding.Destination;
import io.millrace.amqp.wire.Properties;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Where messages go. The random tables are compared with a model that tries each binding by itself. */
final class RouteTableTest {
    private static final List<ExchangeMatcher.Type> TYPES =
            List.of(ExchangeMatcher.Type.DIRECT, ExchangeMatcher.Type.FANOUT, ExchangeMatcher.Type.TOPIC);
    private static final String[] WORDS = {"a", "b", "", "*", "#"};

    private static Binding queue(String queue, String key) {
        return new Binding(new Destination(true, queue), key, Map.of());
    }

    private static Binding exchange(String exchange, String key) {
        return new Binding(new Destination(false, exchange), key, Map.of());
    }

    private static ExchangeMatcher matcher(
            ExchangeMatcher.Type type, boolean isInternal, @Nullable String alternate, List<Binding> bindings) {
        return new ExchangeMatcher(ExchangeKind.of(type.text(), Map.of()), isInternal, alternate, bindings);
    }

    private static RoutedMessage message(List<String> keys, Map<String, @Nullable Object> headers) {
        return new RoutedMessage(keys, headers, Properties.ofHeaders(headers));
    }

    private static RoutedMessage key(String... keys) {
        return message(List.of(keys), Map.of());
    }

    private static RouteTable topic(String... patterns) {
        List<Binding> bindings = new ArrayList<>();
        for (String pattern : patterns) {
            bindings.add(queue(pattern, pattern));
        }
        return new RouteTable(Map.of("x", matcher(ExchangeMatcher.Type.TOPIC, false, null, bindings)));
    }

    @Test
    void patternsMatchWords() {
        RouteTable table = topic("a.b", "a.*", "a.#", "#", "*", "#.b", "*.#.b", "", "#.#");
        assertThat(table.route("x", key("a.b")))
                .containsExactlyInAnyOrder("a.b", "a.*", "a.#", "#", "#.b", "*.#.b", "#.#");
        assertThat(table.route("x", key("a"))).containsExactlyInAnyOrder("a.#", "#", "*", "#.#");
        assertThat(table.route("x", key(""))).containsExactlyInAnyOrder("", "#", "#.#");
        assertThat(table.route("x", key("a.c", "a.b"))).contains("a.b", "a.*");
    }

    @Test
    void aLongPatternOfWildcardsIsNoBurden() {
        RouteTable table = topic("#.".repeat(60) + "z", "*.#.".repeat(30) + "z");
        assertThat(table.route("x", key("a.".repeat(100) + "a"))).isEmpty();
    }

    @Test
    void refusesAMessageWhoseKeysTimesPatternsAreTooMuchWork() {
        RouteTable table = topic("#.".repeat(120) + "z");
        String key = "a.".repeat(120) + "z";
        assertThat(table.route("x", key(key, key))).hasSize(1);
        assertThatThrownBy(() -> table.route("x", message(Collections.nCopies(500, key), Map.of())))
                .hasMessageContaining("routing the message requires more than");
    }

    @Test
    void headersMatchAllOrAny() {
        Map<String, @Nullable Object> all = Map.of("n", 1, "s", "x", "x-own", 2);
        assertThat(matches(all, Map.of("n", 1L, "s", "x", "more", true))).isTrue();
        assertThat(matches(all, Map.of("n", 1))).isFalse();
        assertThat(matches(Map.of(), Map.of())).isTrue();
        Map<String, @Nullable Object> any = Map.of("x-match", "any", "n", 1, "s", "x");
        assertThat(matches(any, Map.of("n", 1.0))).isTrue();
        assertThat(matches(any, Map.of("n", 2))).isFalse();
        assertThat(matches(Map.of("x-match", "any"), Map.of("n", 2))).isFalse();
        assertThat(matches(Map.of("x-match", "all-with-x", "x-own", 2), Map.of()))
                .isFalse();
        Map<String, @Nullable Object> present = new HashMap<>();
        present.put("n", null);
        assertThat(matches(present, Map.of("n", "anything"))).isTrue();
        assertThat(ExchangeMatcher.Type.HEADERS.problem(Map.of("x-match", "some")))
                .contains("Invalid x-match");
        assertThat(ExchangeMatcher.Type.HEADERS.problem(any)).isNull();
    }

    private static boolean matches(Map<String, @Nullable Object> wanted, Map<String, @Nullable Object> headers) {
        return new HeadersCondition(wanted).matches(new Search(message(List.of(""), headers)));
    }

    @Test
    void aMessageWithoutBindingTakesTheAlternateExchange() {
        ExchangeMatcher first = matcher(ExchangeMatcher.Type.DIRECT, false, "others", List.of(queue("q", "a")));
        ExchangeMatcher others = matcher(ExchangeMatcher.Type.FANOUT, true, "x", List.of(queue("rest", "")));
        RouteTable table = new RouteTable(Map.of("x", first, "others", others));
        assertThat(table.route("x", key("a"))).containsExactly("q");
        assertThat(table.route("x", key("b"))).containsExactly("rest");
        assertThat(table.route("missing", key("b"))).isEmpty();
        assertThat(table.route("", key("b", "b", "a"))).containsExactly("a", "b");
    }

    @Seeds(200)
    void findsWhatTheModelFinds(long seed) {
        Random random = new Random(seed);
        Map<String, ExchangeMatcher.Type> types = new HashMap<>();
        Map<String, List<Binding>> bindings = new HashMap<>();
        Map<String, ExchangeMatcher> exchanges = new HashMap<>();
        for (int i = 0; i < 4; i++) {
            String name = "x" + i;
            types.put(name, TYPES.get(random.nextInt(TYPES.size())));
            List<Binding> some = new ArrayList<>();
            for (int j = random.nextInt(8); j > 0; j--) {
                some.add(
                        random.nextInt(3) == 0
                                ? exchange("x" + random.nextInt(4), words(random))
                                : queue("q" + random.nextInt(5), words(random)));
            }
            bindings.put(name, some);
            exchanges.put(name, matcher(types.get(name), false, null, some));
        }
        RouteTable table = new RouteTable(exchanges);
        for (int i = 0; i < 50; i++) {
            String key = words(random);
            Set<String> expected = new TreeSet<>();
            follow("x0", key, types, bindings, new HashSet<>(), expected);
            assertThat(table.route("x0", key(key)))
                    .as("key '%s' of %s", key, bindings)
                    .isEqualTo(expected);
        }
    }

    private static String words(Random random) {
        List<String> words = new ArrayList<>();
        for (int i = random.nextInt(5); i > 0; i--) {
            words.add(WORDS[random.nextInt(WORDS.length)]);
        }
        return String.join(".", words);
    }

    private static void follow(
            String exchange,
            String key,
            Map<String, ExchangeMatcher.Type> types,
            Map<String, List<Binding>> bindings,
            Set<String> seen,
            Set<String> queues) {
        if (!seen.add(exchange)) {
            return;
        }
        for (Binding one : bindings.getOrDefault(exchange, List.of())) {
            boolean isMatch = switch (types.getOrDefault(exchange, ExchangeMatcher.Type.FANOUT)) {
                case DIRECT -> one.key().equals(key);
                case TOPIC -> isMatch(list(one.key()), list(key));
                default -> true;
            };
            if (isMatch && one.to().isQueue()) {
                queues.add(one.to().name());
            } else if (isMatch) {
                follow(one.to().name(), key, types, bindings, seen, queues);
            }
        }
    }

    private static List<String> list(String key) {
        return key.isEmpty() ? List.of() : List.of(key.split("\\.", -1));
    }

    private static boolean isMatch(List<String> pattern, List<String> words) {
        if (pattern.isEmpty()) {
            return words.isEmpty();
        }
        String first = pattern.get(0);
        List<String> rest = pattern.subList(1, pattern.size());
        if (first.equals("#")) {
            return isMatch(rest, words) || (!words.isEmpty() && isMatch(pattern, words.subList(1, words.size())));
        }
        return !words.isEmpty()
                && (first.equals("*") || first.equals(words.get(0)))
                && isMatch(rest, words.subList(1, words.size()));
    }

    private static RouteTable hashed(Binding... bindings) {
        return new RouteTable(
                Map.of("x", matcher(ExchangeMatcher.Type.CONSISTENT_HASH, false, null, List.of(bindings))));
    }

    @Test
    void aConsistentHashFollowsTheWeightsAndMovesKeysOnlyToANewBinding() {
        RouteTable before = hashed(queue("a", "1"), queue("b", "3"));
        RouteTable after = hashed(queue("c", "4"), queue("b", "3"), queue("a", "1"));
        Map<String, Integer> counts = new HashMap<>();
        for (int i = 0; i < 8_000; i++) {
            Set<String> chosen = after.route("x", key("k" + i));
            assertThat(List.of(Set.of("c"), before.route("x", key("k" + i)))).contains(chosen);
            counts.merge(chosen.iterator().next(), 1, Integer::sum);
        }
        assertThat(counts.get("a")).isBetween(850, 1_150);
        assertThat(counts.get("b")).isBetween(2_800, 3_200);
    }
}
