package io.millrace.broker.metadata.policy;

import com.google.common.base.Strings;
import io.millrace.management.EffectivePolicy.Source;
import io.millrace.management.EffectivePolicy.Value;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The keys of a policy that have an effect, with RabbitMQ's rules for their values and their precedence. Pure. */
public enum PolicyKey {
    MESSAGE_TTL,
    EXPIRES,
    MAX_LENGTH,
    MAX_LENGTH_BYTES,
    DELIVERY_LIMIT,
    OVERFLOW,
    DEAD_LETTER_EXCHANGE,
    DEAD_LETTER_ROUTING_KEY,
    DEAD_LETTER_STRATEGY,
    ALTERNATE_EXCHANGE;

    /** The longest time of a limit: 10 years. */
    public static final long LONGEST_MILLIS = 3_650L * 24 * 3_600_000;

    public static final List<PolicyKey> OF_QUEUES =
            Stream.of(values()).filter(key -> key != ALTERNATE_EXCHANGE).toList();

    static final int MAX_NAME_BYTES = 255;

    /** RabbitMQ's other keys. They are stored, so that its definitions and tools work unchanged. */
    private static final Set<String> WITHOUT_EFFECT = Set.of(
            "consumer-timeout",
            "federation-upstream",
            "federation-upstream-pattern",
            "federation-upstream-set",
            "ha-mode",
            "ha-params",
            "ha-promote-on-failure",
            "ha-promote-on-shutdown",
            "ha-sync-batch-size",
            "ha-sync-mode",
            "initial-cluster-size",
            "max-age",
            "max-in-memory-bytes",
            "max-in-memory-length",
            "queue-leader-locator",
            "queue-master-locator",
            "queue-mode",
            "queue-version",
            "routing-key",
            "shards-per-node",
            "stream-filter-size-bytes",
            "stream-max-segment-size-bytes",
            "target-group-size");

    private final String text = name().toLowerCase(Locale.ROOT).replace('_', '-');

    /** Returns the key as a policy spells it. */
    public String text() {
        return text;
    }

    /** Returns the name of the corresponding argument. */
    public String argument() {
        return this == ALTERNATE_EXCHANGE ? text : "x-" + text;
    }

    static Optional<PolicyKey> find(String text) {
        return Stream.of(values()).filter(key -> key.text.equals(text)).findAny();
    }

    /** Whether a policy with this key can be stored. */
    public static boolean isAccepted(String key) {
        return find(key).isPresent() || WITHOUT_EFFECT.contains(key);
    }

    /** Returns the key that an unknown one is a misspelling of, if the rest of the policy discards messages without it. */
    public static Optional<PolicyKey> safeguardMeantBy(String unknown, Map<String, @Nullable Object> definition) {
        String letters = letters(unknown.replaceFirst("^[xX][-_]", ""));
        return isAccepted(unknown)
                ? Optional.empty()
                : Stream.of(values())
                        .filter(key ->
                                key.isMissingSafeguard(definition) && differsSlightly(letters, letters(key.text)))
                        .findFirst();
    }

    /** Whether the limits of a policy discard messages that this key would keep. */
    private boolean isMissingSafeguard(Map<String, @Nullable Object> definition) {
        boolean dropsSurplus = (MAX_LENGTH.isLimitIn(definition) || MAX_LENGTH_BYTES.isLimitIn(definition))
                && Objects.equals(definition.getOrDefault(OVERFLOW.text, "drop-head"), "drop-head");
        boolean wouldKeep = switch (this) {
            case OVERFLOW -> dropsSurplus && !definition.containsKey(DEAD_LETTER_EXCHANGE.text);
            case DEAD_LETTER_EXCHANGE, DEAD_LETTER_ROUTING_KEY, DEAD_LETTER_STRATEGY ->
                dropsSurplus || MESSAGE_TTL.isLimitIn(definition) || DELIVERY_LIMIT.isLimitIn(definition);
            default -> false;
        };
        return wouldKeep && !definition.containsKey(text);
    }

    private boolean isLimitIn(Map<String, @Nullable Object> definition) {
        return definition.get(text) instanceof Number limit && limit.longValue() >= 0;
    }

    private static String letters(String key) {
        return key.toLowerCase(Locale.ROOT).replaceAll("[^a-z]", "");
    }

    /** Whether the texts are equal except for at most two adjacent letters. */
    private static boolean differsSlightly(String first, String second) {
        int start = Strings.commonPrefix(first, second).length();
        int end = Strings.commonSuffix(first.substring(start), second.substring(start))
                .length();
        return Math.max(first.length(), second.length()) - start - end <= 2;
    }

    /** Returns the keys of a definition that have no effect, sorted. */
    public static List<String> ignored(Map<String, @Nullable Object> definition) {
        return definition.keySet().stream()
                .filter(key -> find(key).isEmpty())
                .sorted()
                .toList();
    }

    boolean isLimit() {
        return switch (this) {
            case MESSAGE_TTL, EXPIRES, MAX_LENGTH, MAX_LENGTH_BYTES, DELIVERY_LIMIT -> true;
            default -> false;
        };
    }

    boolean isForOperators() {
        return isLimit() || this == OVERFLOW;
    }

    /** Returns the permitted values, of which the first is the default. The list is empty for numbers and names. */
    public List<String> choices() {
        return switch (this) {
            case OVERFLOW -> List.of("drop-head", "reject-publish", "reject-publish-dlx");
            case DEAD_LETTER_STRATEGY -> List.of("at-most-once", "at-least-once");
            default -> List.of();
        };
    }

    /** Returns what an invalid value must be instead, or null if it is valid. */
    @Nullable
    String expectation(@Nullable Object value) {
        return switch (this) {
            case MESSAGE_TTL -> range(value, 0, LONGEST_MILLIS);
            case EXPIRES -> range(value, 1, LONGEST_MILLIS);
            case MAX_LENGTH, MAX_LENGTH_BYTES ->
                value instanceof Long number && number >= 0 ? null : "an integer of at least 0";
            case DELIVERY_LIMIT -> value instanceof Long ? null : "an integer, with -1 for unlimited";
            case OVERFLOW, DEAD_LETTER_STRATEGY ->
                value instanceof String choice && choices().contains(choice) ? null : String.join(" or ", choices());
            case DEAD_LETTER_EXCHANGE, DEAD_LETTER_ROUTING_KEY, ALTERNATE_EXCHANGE ->
                value instanceof String name && name.getBytes(StandardCharsets.UTF_8).length <= MAX_NAME_BYTES
                        ? null
                        : "a string of at most " + MAX_NAME_BYTES + " bytes";
        };
    }

    private static @Nullable String range(@Nullable Object value, long min, long max) {
        return value instanceof Long number && number >= min && number <= max
                ? null
                : "an integer between " + min + " and " + max;
    }

    /**
     * Returns the value in force, or null if nothing sets the key. The lowest limit applies. For other keys the operator
     * policy precedes the policy, and the own value precedes both, except for the overflow of a quorum queue.
     *
     * @param own the argument or the altered setting; a policy replaces an imported argument
     */
    public @Nullable Value resolve(
            @Nullable Value own, @Nullable Object ofPolicy, @Nullable Object ofOperator, boolean isQuorum) {
        Value policies = combine(value(ofOperator, Source.OPERATOR_POLICY), value(ofPolicy, Source.POLICY));
        if (own != null && own.source() == Source.IMPORTED) {
            return ofPolicy != null ? policies : combine(policies, own);
        }
        return this == OVERFLOW && isQuorum ? combine(policies, own) : combine(own, policies);
    }

    /** Returns a value with its source, or null if there is none. */
    public @Nullable Value value(@Nullable Object value, Source source) {
        return value == null ? null : new Value(text, value, source);
    }

    private static @Nullable Value combine(@Nullable Value preferred, @Nullable Value other) {
        if (preferred == null || other == null) {
            return preferred == null ? other : preferred;
        }
        boolean isOtherLower = preferred.value() instanceof Long first
                && other.value() instanceof Long second
                && second >= 0
                && (first < 0 || second < first);
        return isOtherLower ? other : preferred;
    }
}
