package io.millrace.broker.metadata.policy;

import com.google.common.base.Splitter;
import io.millrace.management.EffectivePolicy.Source;
import io.millrace.management.EffectivePolicy.Value;
import io.millrace.management.PolicyDefinition.Kind;
import io.millrace.management.QueueDefinition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The declaration of an AMQP queue and a copy of its policies, as its topic stores them. No other class knows the keys,
 * which never change. Values have the form {@code type:value}. Immutable.
 *
 * @param stored the foreign settings of the topic
 */
public record QueueConfig(Map<String, String> stored) {
    /** Makes the queues of a topic strict. */
    public static final Map<String, String> STRICT = Map.of("queue.strict", "true");

    /** The owner of an exclusive queue, as {@code broker/connection}. */
    public static final String OWNER = "amqp.owner";

    /** Marks an auto-delete queue that has had a consumer. */
    public static final String CONSUMED = "amqp.consumed";

    /** Identifies the user who declared a queue whose dead letters pass the default exchange. */
    public static final String DECLARER = "amqp.declarer";

    /** This argument lists the arguments that an import took from a policy, separated by commas. */
    public static final String POLICY_ARGUMENTS = "x-millrace-policy-arguments";

    public static final String MAX_PRIORITY = "x-max-priority";
    public static final String SINGLE_ACTIVE = "x-single-active-consumer";

    private static final String EXACT = "queue.exact";
    private static final String DURABLE = "amqp.durable";
    private static final String EXCLUSIVE = "amqp.exclusive";
    private static final String AUTO_DELETE = "amqp.auto-delete";
    private static final String ARGUMENT = "amqp.argument.";

    /** Marks a queue that has lost its dead-letter exchange in a restore. */
    private static final String KEEPS_DEAD = "queue.keeps-dead";

    /** Marks a restored copy, or a topic whose AMQP queue is deleted. */
    private static final String NO_POLICIES = "queue.no-policies";

    private static final String POLICY = "amqp.policy";
    private static final String OPERATOR_POLICY = "amqp.operator-policy";
    private static final String FORMER_EXCHANGE = "amqp.former-dead-letter-exchange";
    private static final String FORMER_KEY = "amqp.former-dead-letter-routing-key";

    /** The keys by which a queue is deleted, or drops or forwards its waiting messages. */
    private static final List<PolicyKey> REMOVING = List.of(
            PolicyKey.EXPIRES,
            PolicyKey.MESSAGE_TTL,
            PolicyKey.MAX_LENGTH,
            PolicyKey.MAX_LENGTH_BYTES,
            PolicyKey.DEAD_LETTER_EXCHANGE,
            PolicyKey.DEAD_LETTER_ROUTING_KEY);

    /** Returns the stored form of a declaration. */
    public static QueueConfig declared(
            boolean durable, boolean exclusive, boolean autoDelete, Map<String, String> arguments, boolean isExact) {
        Map<String, String> stored = new HashMap<>(STRICT);
        if (isExact) {
            stored.put(EXACT, "true");
        }
        stored.put(DURABLE, Boolean.toString(durable));
        stored.put(EXCLUSIVE, Boolean.toString(exclusive));
        stored.put(AUTO_DELETE, Boolean.toString(autoDelete));
        arguments.forEach((name, value) -> stored.put(ARGUMENT + name, value));
        return new QueueConfig(stored);
    }

    /** Whether the topic was created for an AMQP queue. Clients cannot change that. */
    public boolean isDeclared() {
        return stored.containsKey(DURABLE);
    }

    /** Returns the value of {@link #DECLARER}, or an empty string. */
    public String declarer() {
        return stored.getOrDefault(DECLARER, "");
    }

    public boolean isStrict() {
        return stored.entrySet().containsAll(STRICT.entrySet());
    }

    /** Whether the queue was created with formats 3 or later, and so has 256 priorities and any time to live. */
    public boolean isExact() {
        return Boolean.parseBoolean(stored.get(EXACT));
    }

    /** A queue of another protocol counts as durable. */
    public boolean isDurable() {
        return Boolean.parseBoolean(stored.getOrDefault(DURABLE, "true"));
    }

    public boolean isExclusive() {
        return Boolean.parseBoolean(stored.get(EXCLUSIVE));
    }

    public boolean isAutoDelete() {
        return Boolean.parseBoolean(stored.get(AUTO_DELETE));
    }

    public boolean hasLostDeadLetterExchange() {
        return stored.containsKey(KEEPS_DEAD);
    }

    public PolicyTarget type() {
        return "quorum".equals(argument(QueueDefinition.TYPE_ARGUMENT))
                ? PolicyTarget.QUORUM_QUEUE
                : PolicyTarget.CLASSIC_QUEUE;
    }

    /** Returns the arguments in their stored form. */
    public SortedMap<String, String> arguments() {
        SortedMap<String, String> arguments = new TreeMap<>();
        stored.forEach((key, value) -> {
            if (key.startsWith(ARGUMENT)) {
                arguments.put(key.substring(ARGUMENT.length()), value);
            }
        });
        return arguments;
    }

    /** Returns an argument as a {@link Long}, {@link Boolean} or {@link String}, or null if it is not set. */
    public @Nullable Object argument(String name) {
        return decode(stored.get(ARGUMENT + name));
    }

    /** Returns the argument for a key with its source, or null if it is not set. */
    public @Nullable Value declaredValue(PolicyKey key) {
        boolean isImported = argument(POLICY_ARGUMENTS) instanceof String names
                && Splitter.on(',').splitToList(names).contains(key.argument());
        return key.value(argument(key.argument()), isImported ? Source.IMPORTED : Source.ARGUMENT);
    }

    private static @Nullable Object decode(@Nullable String typed) {
        if (typed == null) {
            return null;
        }
        int colon = typed.indexOf(':');
        String text = typed.substring(colon + 1);
        return switch (typed.substring(0, colon + 1)) {
            case "long:", "signedint:" -> Long.valueOf(text);
            case "bool:" -> Boolean.valueOf(text);
            default -> text;
        };
    }

    // ---- policies

    /** A restored copy takes none, because it must neither drop its messages nor publish them again. */
    public boolean takesPolicies() {
        return isDeclared() && !stored.containsKey(NO_POLICIES) && !hasLostDeadLetterExchange();
    }

    /** Returns the name of the queue's policy of one kind, or an empty string. */
    public String policy(Kind kind) {
        return stored.getOrDefault(prefix(kind), "");
    }

    public @Nullable Object policyValue(Kind kind, PolicyKey key) {
        return decode(stored.get(prefix(kind) + "." + key.text()));
    }

    /** Returns a copy with another policy of one kind, or without one if it is null. */
    public QueueConfig withPolicy(Kind kind, @Nullable StoredPolicy policy) {
        Map<String, String> next = new HashMap<>(stored);
        next.keySet().removeIf(key -> key.startsWith(prefix(kind)));
        if (policy != null) {
            next.put(prefix(kind), policy.name());
            for (PolicyKey key : PolicyKey.OF_QUEUES) {
                Object value = policy.get(key);
                if (value != null) {
                    next.put(prefix(kind) + "." + key.text(), (key.isLimit() ? "long:" : "longstr:") + value);
                }
            }
        }
        return new QueueConfig(next);
    }

    public QueueConfig withoutPolicies() {
        return withPolicy(Kind.POLICY, null).withPolicy(Kind.OPERATOR, null);
    }

    /** Returns a copy that has no policies and never gets one. */
    public QueueConfig exemptFromPolicies() {
        Map<String, String> next = new HashMap<>(withoutPolicies().withFormerRoute(null, null).stored);
        next.put(NO_POLICIES, "true");
        return new QueueConfig(next);
    }

    /** Returns the dead-letter exchange that a change of policies has removed, or null. */
    public @Nullable String formerExchange() {
        return stored.get(FORMER_EXCHANGE);
    }

    public @Nullable String formerKey() {
        return stored.get(FORMER_KEY);
    }

    /** Returns a copy with these former values. Null removes a value. */
    public QueueConfig withFormerRoute(@Nullable String exchange, @Nullable String key) {
        Map<String, String> next = new HashMap<>(stored);
        next.compute(FORMER_EXCHANGE, (name, before) -> exchange);
        next.compute(FORMER_KEY, (name, before) -> key);
        return new QueueConfig(next);
    }

    private static String prefix(Kind kind) {
        return kind == Kind.POLICY ? POLICY : OPERATOR_POLICY;
    }

    // ---- restores

    /** Returns a copy for a queue that is not deleted because its former owner or consumers are gone. */
    public QueueConfig withoutClients() {
        Map<String, String> kept = new HashMap<>(stored);
        kept.keySet().removeAll(Set.of(EXCLUSIVE, OWNER, CONSUMED));
        return new QueueConfig(kept);
    }

    /** Returns a copy without limits, expiry, automatic deletion, dead-letter exchange and policies. */
    public QueueConfig keepingMessages() {
        Map<String, String> kept =
                new HashMap<>(withoutClients().withoutPolicies().withFormerRoute(null, null).stored);
        kept.remove(AUTO_DELETE);
        REMOVING.forEach(key -> kept.remove(ARGUMENT + key.argument()));
        if (declaredValue(PolicyKey.DEAD_LETTER_EXCHANGE) != null
                || formerExchange() != null
                || policyValue(Kind.POLICY, PolicyKey.DEAD_LETTER_EXCHANGE) != null) {
            kept.put(KEEPS_DEAD, "true");
        }
        QueueConfig copy = new QueueConfig(kept);
        return isDeclared() ? copy.exemptFromPolicies() : copy;
    }
}
