package io.millrace.amqp.queue;

import com.google.common.base.Splitter;
import com.google.common.base.Strings;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueueLimits;
import io.millrace.broker.metadata.image.QueuePolicy;
import io.millrace.broker.metadata.policy.PolicyKey;
import io.millrace.broker.metadata.policy.QueueConfig;
import io.millrace.broker.name.QualifiedName;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * How a client declared a queue. It is stored with the queue's topic, since a later declaration must be equivalent.
 * Immutable.
 *
 * @param arguments the known ones, as {@code type:value}
 * @param isExact false for a queue that was stored without {@code queue.exact}. It scales its priorities to 32 levels,
 *     and has no time to live below 100 ms
 */
public record Declaration(
        boolean durable, boolean exclusive, boolean autoDelete, SortedMap<String, String> arguments, boolean isExact) {
    /** Lists the arguments that an imported policy has set, separated by commas. Later declarations need not match them. */
    public static final String POLICY_ARGUMENTS = QueueConfig.POLICY_ARGUMENTS;

    /** How long a temporary queue keeps finished messages. With less, a busy one would be trimmed every few seconds. */
    private static final Duration TEMPORARY_KEEP = Duration.ofMinutes(16);

    private static final String TTL = "x-message-ttl";
    private static final String MAX_LENGTH = "x-max-length";
    private static final String MAX_BYTES = "x-max-length-bytes";
    private static final String MAX_PRIORITY = QueueConfig.MAX_PRIORITY;
    private static final String DELIVERY_LIMIT = "x-delivery-limit";
    private static final String TYPE = "x-queue-type";
    private static final String OVERFLOW = "x-overflow";
    private static final String EXPIRES = "x-expires";
    private static final String STRATEGY = "x-dead-letter-strategy";
    private static final String SINGLE_ACTIVE = QueueConfig.SINGLE_ACTIVE;
    private static final String KEEP = "x-millrace-keep-millis";
    private static final String DEAD_LETTER_EXCHANGE = "x-dead-letter-exchange";
    private static final String DEAD_LETTER_KEY = "x-dead-letter-routing-key";

    private static final Set<String> NUMBERS =
            Set.of(TTL, MAX_LENGTH, MAX_BYTES, MAX_PRIORITY, DELIVERY_LIMIT, EXPIRES, KEEP);

    /** The numbers whose minimum is not 0. */
    private static final Map<String, Integer> MINIMUM =
            Map.of(EXPIRES, 1, KEEP, 1_000, DELIVERY_LIMIT, Integer.MIN_VALUE);

    /** Arguments with a fixed set of values. The first value is the default. */
    private static final Map<String, List<String>> CHOICES = Map.of(
            TYPE,
            List.of("classic", "quorum"),
            OVERFLOW,
            PolicyKey.OVERFLOW.choices(),
            STRATEGY,
            PolicyKey.DEAD_LETTER_STRATEGY.choices());

    private static final Set<String> NAMES = Set.of(DEAD_LETTER_EXCHANGE, DEAD_LETTER_KEY, POLICY_ARGUMENTS);

    /** Values that are valid in RabbitMQ, and that Millrace does not support. */
    private static final Map<String, String> UNSUPPORTED = Map.of(TYPE, "stream");

    /**
     * Creates the declaration of a client.
     *
     * @throws AmqpException if an argument is invalid or not supported
     */
    public static Declaration of(
            boolean durable, boolean exclusive, boolean autoDelete, Map<String, @Nullable Object> arguments) {
        SortedMap<String, String> known = new TreeMap<>();
        arguments.forEach((name, value) -> {
            if (name.equals(SINGLE_ACTIVE)) {
                if (flag(name, value)) {
                    known.put(name, "bool:true");
                }
            } else if (NUMBERS.contains(name)) {
                known.put(name, number(name, value));
            } else if (CHOICES.containsKey(name)) {
                known.put(name, choice(name, value));
            } else if (NAMES.contains(name)) {
                known.put(name, name(name, value));
            }
        });
        if (known.containsKey(DEAD_LETTER_KEY) && !known.containsKey(DEAD_LETTER_EXCHANGE)) {
            throw invalid(DEAD_LETTER_KEY, "requires " + DEAD_LETTER_EXCHANGE);
        }
        return new Declaration(durable, exclusive, autoDelete, known, false);
    }

    /**
     * Returns the declaration of a new queue. These checks do not apply to a queue that exists, since an earlier release
     * may have created it.
     *
     * @throws AmqpException if an argument is invalid
     */
    public Declaration forNewQueue() {
        if (value(MAX_PRIORITY) > QueuePolicy.HIGHEST_PRIORITY) {
            throw invalid(MAX_PRIORITY, "must be at most " + QueuePolicy.HIGHEST_PRIORITY);
        }
        return new Declaration(durable, exclusive, autoDelete, arguments, true);
    }

    private static boolean flag(String name, @Nullable Object value) {
        if (value instanceof Boolean isSet) {
            return isSet;
        }
        throw invalid(name, "must be a boolean");
    }

    private static String number(String name, @Nullable Object value) {
        if (!(value instanceof Number number) || value instanceof Float || value instanceof Double) {
            throw invalid(name, "must be an integer");
        }
        int minimum = MINIMUM.getOrDefault(name, 0);
        if (number.longValue() < minimum) {
            throw invalid(name, "must be at least " + minimum);
        }
        if (number.longValue() > QueueLimits.LONGEST_MILLIS
                && Set.of(EXPIRES, TTL, KEEP).contains(name)) {
            throw invalid(name, "must be at most " + QueueLimits.LONGEST_MILLIS);
        }
        return (value instanceof Long ? "long:" : "signedint:") + number.longValue();
    }

    private static String name(String name, @Nullable Object value) {
        if (value instanceof String text) {
            return "longstr:" + text;
        }
        throw invalid(name, "must be a string");
    }

    private static String choice(String name, @Nullable Object value) {
        List<String> choices = CHOICES.getOrDefault(name, List.of());
        if (value instanceof String text && choices.contains(text)) {
            return "longstr:" + text;
        }
        if (value instanceof String text && text.equals(UNSUPPORTED.get(name))) {
            throw AmqpException.unsupported(name + " = " + text, "use " + String.join(" or ", choices));
        }
        throw invalid(name, "must be " + String.join(" or ", choices));
    }

    private static AmqpException invalid(String name, String why) {
        return AmqpException.preconditionFailed("invalid arg '" + name + "': " + why);
    }

    // ---- stored form

    public QueueConfig config() {
        return QueueConfig.declared(durable, exclusive, autoDelete, arguments, isExact);
    }

    public Map<String, String> stored() {
        return config().stored();
    }

    /** Returns the declaration of a stored queue. */
    static Declaration ofStored(Map<String, String> stored) {
        QueueConfig config = new QueueConfig(stored);
        return new Declaration(
                config.isDurable(), config.isExclusive(), config.isAutoDelete(), config.arguments(), config.isExact());
    }

    /** Returns the arguments as {@link Long}, {@link Boolean} and {@link String} values. */
    public Map<String, @Nullable Object> typedArguments() {
        Map<String, @Nullable Object> typed = new TreeMap<>();
        for (String name : arguments.keySet()) {
            typed.put(name, NUMBERS.contains(name) ? value(name) : name.equals(SINGLE_ACTIVE) ? true : text(name));
        }
        return typed;
    }

    // ---- meaning

    /** Returns the rules that follow from the arguments alone. */
    QueuePolicy policy() {
        return QueuePolicy.ofNew(config());
    }

    /** Returns the settings that a new queue stores. */
    public QueueEntry.Settings settings() {
        return policy().settings();
    }

    /** Returns the declaration of a quorum queue, unless this one names a type or describes a temporary queue. */
    public Declaration withQuorumDefault() {
        SortedMap<String, String> typed = new TreeMap<>(arguments);
        if (durable && !exclusive && !autoDelete) {
            typed.putIfAbsent(TYPE, choice(TYPE, "quorum"));
        }
        return new Declaration(durable, exclusive, autoDelete, typed, isExact);
    }

    /** Returns how long finished messages stay readable. */
    public long keepDoneMillis(Duration configured) {
        if (value(KEEP) > 0) {
            return value(KEEP);
        }
        return exclusive || autoDelete
                ? Math.min(configured.toMillis(), TEMPORARY_KEEP.toMillis())
                : configured.toMillis();
    }

    /** Returns the value of a number; -1: it is not set. */
    private long value(String name) {
        String argument = arguments.get(name);
        return argument == null ? -1 : Long.parseLong(Inequivalence.value(argument));
    }

    private @Nullable String text(String name) {
        String argument = arguments.get(name);
        return argument == null ? null : Inequivalence.value(argument);
    }

    /**
     * Checks that another declaration of the queue is equivalent.
     *
     * @throws AmqpException with the text that RabbitMQ sends, which some programs parse
     */
    public void check(QualifiedName queue, Declaration later) {
        Inequivalence check = new Inequivalence(Vhosts.queue(queue));
        check.compare("durable", Boolean.toString(later.durable), Boolean.toString(durable));
        check.compare("auto_delete", Boolean.toString(later.autoDelete), Boolean.toString(autoDelete));
        if (later.exclusive != exclusive) {
            throw locked(queue);
        }
        Map<String, String> all = new TreeMap<>(arguments);
        all.putAll(later.arguments);
        all.remove(POLICY_ARGUMENTS);
        Splitter.on(',').split(Strings.nullToEmpty(text(POLICY_ARGUMENTS))).forEach(all::remove);
        for (String name : all.keySet()) {
            if (!isDefault(name) || !later.isDefault(name)) {
                check.compareArgument(name, later.arguments.get(name), arguments.get(name));
            }
        }
    }

    /** Whether an argument is absent, or states its default value. */
    private boolean isDefault(String name) {
        String value = text(name);
        List<String> choices = CHOICES.get(name);
        return value == null || (choices != null && value.equals(choices.get(0)));
    }

    public static AmqpException locked(QualifiedName queue) {
        return new AmqpException(
                ReplyCode.RESOURCE_LOCKED,
                "cannot obtain exclusive access to locked " + Vhosts.queue(queue)
                        + ". It could be originally declared on another connection or the exclusive"
                        + " property value does not match that of the original declaration.");
    }
}
