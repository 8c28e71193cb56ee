package io.millrace.amqp.queue;

import com.google.common.base.Splitter;
import com.google.common.base.Strings;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueueLimits;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.queue.source.StrictQueues;
import io.millrace.record.ReservedHeaders;
import java.time.Duration;
import java.util.HashMap;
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
 * @param isExact the queue was created with formats 3 or later. Older queues scale their priorities to 32 levels, and
 *     have no time to live below 100 ms, because their leader may be of an earlier release
 */
public record Declaration(
        boolean durable, boolean exclusive, boolean autoDelete, SortedMap<String, String> arguments, boolean isExact) {
    /** Lists the arguments that an imported policy has set, separated by commas. Later declarations need not match them. */
    public static final String POLICY_ARGUMENTS = "x-millrace-policy-arguments";

    /** A worker keeps its messages for as long as its connection extends their leases. */
    static final long LEASE_MILLIS = 15_000;

    private static final int LOOK_AHEAD = 1_000;

    /** The shortest time to live of a queue that is not exact. Consumers have this long to take a message. */
    private static final long MOMENT_MILLIS = 100;

    /** How long a temporary queue keeps finished messages. With less, a busy one would be trimmed every few seconds. */
    private static final Duration TEMPORARY_KEEP = Duration.ofMinutes(16);

    private static final String PREFIX = "amqp.";
    private static final String ARGUMENT = PREFIX + "argument.";

    private static final String TTL = "x-message-ttl";
    private static final String MAX_LENGTH = "x-max-length";
    private static final String MAX_BYTES = "x-max-length-bytes";
    private static final String MAX_PRIORITY = "x-max-priority";
    private static final String DELIVERY_LIMIT = "x-delivery-limit";
    private static final String TYPE = "x-queue-type";
    private static final String OVERFLOW = "x-overflow";
    private static final String REJECT = "reject-publish";
    private static final String REJECT_TO_DEAD_LETTERS = "reject-publish-dlx";
    private static final String EXPIRES = "x-expires";
    private static final String STRATEGY = "x-dead-letter-strategy";
    private static final String SINGLE_ACTIVE = "x-single-active-consumer";
    private static final String KEEP = "x-millrace-keep-millis";
    private static final String DEAD_LETTER_EXCHANGE = "x-dead-letter-exchange";
    private static final String DEAD_LETTER_KEY = "x-dead-letter-routing-key";

    private static final Set<String> NUMBERS =
            Set.of(TTL, MAX_LENGTH, MAX_BYTES, MAX_PRIORITY, DELIVERY_LIMIT, EXPIRES, KEEP);

    /** The numbers whose minimum is not 0. */
    private static final Map<String, Integer> MINIMUM = Map.of(EXPIRES, 1, KEEP, 1_000);

    /** Arguments with a fixed set of values. The first value is the default. */
    private static final Map<String, List<String>> CHOICES = Map.of(
            TYPE,
            List.of("classic", "quorum"),
            OVERFLOW,
            List.of("drop-head", REJECT, REJECT_TO_DEAD_LETTERS),
            STRATEGY,
            List.of("at-most-once", "at-least-once"));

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
     * @throws AmqpException if an argument is invalid, or needs newer formats
     */
    public Declaration forNewQueue(int formats) {
        if (value(MAX_PRIORITY) > StrictQueues.HIGHEST_PRIORITY) {
            throw invalid(MAX_PRIORITY, "must be at most " + StrictQueues.HIGHEST_PRIORITY);
        }
        if (formats >= Formats.THIRD) {
            return new Declaration(durable, exclusive, autoDelete, arguments, true);
        }
        if (hasSingleActiveConsumer()) {
            throw notFinalized(SINGLE_ACTIVE);
        }
        if (deadLettersSurplus()) {
            throw notFinalized(OVERFLOW + " = " + REJECT_TO_DEAD_LETTERS);
        }
        if (rejects() && maxBytes() >= 0) {
            throw notFinalized(OVERFLOW + " = " + REJECT + " with " + MAX_BYTES);
        }
        return this;
    }

    private static AmqpException notFinalized(String feature) {
        return AmqpException.notFinalized(feature);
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

    public Map<String, String> stored() {
        Map<String, String> stored = new HashMap<>(StrictQueues.MARK);
        if (isExact) {
            stored.putAll(StrictQueues.EXACT_MARK);
        }
        stored.put(PREFIX + "durable", Boolean.toString(durable));
        stored.put(PREFIX + "exclusive", Boolean.toString(exclusive));
        stored.put(PREFIX + "auto-delete", Boolean.toString(autoDelete));
        arguments.forEach((name, value) -> stored.put(ARGUMENT + name, value));
        return stored;
    }

    /** Whether the settings of a topic have a declaration. */
    public static boolean isStored(Map<String, String> stored) {
        return stored.containsKey(PREFIX + "durable");
    }

    /** Whether the settings of a topic have a declaration with {@code x-expires}. */
    public static boolean isStoredWithExpiry(Map<String, String> stored) {
        return stored.containsKey(ARGUMENT + EXPIRES)
                && isStored(stored)
                && ofStored(stored).expiresMillis() > 0;
    }

    /** Returns the declaration of a stored queue. One that another client created counts as durable. */
    static Declaration ofStored(Map<String, String> stored) {
        SortedMap<String, String> arguments = new TreeMap<>();
        stored.forEach((key, value) -> {
            if (key.startsWith(ARGUMENT)) {
                arguments.put(key.substring(ARGUMENT.length()), value);
            }
        });
        return new Declaration(
                Boolean.parseBoolean(stored.getOrDefault(PREFIX + "durable", "true")),
                Boolean.parseBoolean(stored.getOrDefault(PREFIX + "exclusive", "false")),
                Boolean.parseBoolean(stored.getOrDefault(PREFIX + "auto-delete", "false")),
                arguments,
                StrictQueues.areExact(stored));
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

    /**
     * Returns the settings of the queue. Messages beyond a limit are dropped, as by RabbitMQ.
     */
    public QueueEntry.Settings settings() {
        boolean isDiscarded = deadLetterExchange() == null;
        // A queue that refuses messages drops none.
        QueueLimits limits = new QueueLimits(
                ttlMillis(),
                refusesSurplus() ? 0 : Math.max(0, value(MAX_LENGTH)),
                refusesSurplus() ? 0 : Math.max(0, value(MAX_BYTES)),
                isDiscarded);
        int maxFailures = (int) Math.min(Integer.MAX_VALUE, value(DELIVERY_LIMIT) + 1);
        int lookAhead = value(MAX_BYTES) > 0 ? StrictQueues.FULL_LOOK_AHEAD : LOOK_AHEAD;
        return new QueueEntry.Settings(
                LEASE_MILLIS, maxFailures, false, QueueEntry.Backoff.FIXED, 0, 0, false, lookAhead, limits, "");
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

    private long ttlMillis() {
        long ttl = value(TTL);
        if (ttl >= 0 || isAlwaysFull()) {
            return Math.max(isExact ? 1 : MOMENT_MILLIS, isAlwaysFull() ? 0 : ttl); // 0 would mean unlimited
        }
        // Messages with an expiration have to reach the dead-letter exchange without consumers: so the queue has a
        // limit.
        return deadLetterExchange() == null ? 0 : QueueLimits.LONGEST_MILLIS;
    }

    /** Whether no message may wait: consumers take it at once, or it is dropped. */
    public boolean isAlwaysFull() {
        return !refusesSurplus() && (value(MAX_LENGTH) == 0 || value(MAX_BYTES) == 0);
    }

    /** Returns the time to live of a message in this queue, by its own expiration. */
    long ttlMillis(String expiration) {
        return Math.max(isExact ? 0 : MOMENT_MILLIS, Long.parseLong(expiration));
    }

    /** Whether publishers get a nack while the queue is full. Else the oldest messages are dropped. */
    public boolean refusesSurplus() {
        return rejects() && (maxLength() >= 0 || maxBytes() >= 0);
    }

    private boolean rejects() {
        return REJECT.equals(text(OVERFLOW)) || deadLettersSurplus();
    }

    /** Whether the messages that a full queue refuses go to its dead-letter exchange. */
    public boolean deadLettersSurplus() {
        return REJECT_TO_DEAD_LETTERS.equals(text(OVERFLOW));
    }

    /** Whether only one consumer at a time gets messages. */
    public boolean hasSingleActiveConsumer() {
        return arguments.containsKey(SINGLE_ACTIVE);
    }

    /** Returns the maximum number of messages that wait; -1: unlimited. */
    public long maxLength() {
        return value(MAX_LENGTH);
    }

    /** Returns the maximum size of the bodies that wait; -1: unlimited. */
    public long maxBytes() {
        return value(MAX_BYTES);
    }

    /** Returns how many of some ready messages the length limit leaves. The leader drops the rest a moment later. */
    public long kept(long ready) {
        return refusesSurplus() || maxLength() < 0 ? ready : Math.min(ready, maxLength());
    }

    /** Returns the value of a number; -1: it is not set. */
    private long value(String name) {
        String argument = arguments.get(name);
        return argument == null ? -1 : Long.parseLong(Inequivalence.value(argument));
    }

    /** Returns the exchange for messages that are dead or have expired; null: they are dropped. */
    @Nullable
    public String deadLetterExchange() {
        return text(DEAD_LETTER_EXCHANGE);
    }

    /** Returns the routing key of dead letters; null: they keep their own. */
    @Nullable
    public String deadLetterKey() {
        return text(DEAD_LETTER_KEY);
    }

    private @Nullable String text(String name) {
        String argument = arguments.get(name);
        return argument == null ? null : Inequivalence.value(argument);
    }

    /** Returns the time after which the queue is deleted if it is not used, in milliseconds; -1: it is not. */
    public long expiresMillis() {
        return value(EXPIRES);
    }

    /** Whether a message that returns to the queue counts as a failed delivery. */
    public boolean countsReturns() {
        return arguments.containsKey(DELIVERY_LIMIT) || isQuorum();
    }

    /** Whether dead letters stay in the queue until another queue has taken them. The conditions are RabbitMQ's. */
    public boolean keepsDeadLetters() {
        return isQuorum() && "at-least-once".equals(text(STRATEGY)) && REJECT.equals(text(OVERFLOW));
    }

    /** Whether consumers see how often a message has returned to the queue. */
    public boolean isQuorum() {
        return "longstr:quorum".equals(arguments.get(TYPE));
    }

    /** Returns the priority of a message in this queue; 0: none. */
    int priority(int wanted) {
        long levels = value(MAX_PRIORITY);
        if (levels <= 0 || wanted <= 0) {
            return 0;
        }
        long priority = Math.min(wanted, levels);
        return (int)
                (isExact || levels <= ReservedHeaders.HIGHEST_PRIORITY
                        ? priority
                        : priority * ReservedHeaders.HIGHEST_PRIORITY / levels);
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
