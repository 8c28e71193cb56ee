package io.millrace.broker.queue.source;

import com.google.common.collect.Maps;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Topics whose work queues are strict. The highest priority always goes first, without a turn for the oldest message. The
 * maximum size holds for the exact size of the waiting values. What a worker has credit for does not count as waiting.
 * After its last worker, a queue stays active until its next messages have expired, if they have a time to live.
 * A purge leaves the messages that workers have alone.
 */
public final class StrictQueues {
    /** A front-end creates the topic with this among its foreign settings. The name is stored, and never changes. */
    public static final Map<String, String> MARK = Map.of("queue.strict", "true");

    /**
     * Marks a topic that was created with formats 3 or later. Its records have priorities up to {@link #HIGHEST_PRIORITY},
     * and times to live of any length.
     */
    public static final Map<String, String> EXACT_MARK = Map.of("queue.exact", "true");

    public static final int HIGHEST_PRIORITY = 255;

    /** A queue with this look-ahead is {@link #isIndexed indexed}, whatever its other settings. */
    public static final int FULL_LOOK_AHEAD = 100_000;

    /** The AMQP listener stores each argument of a queue under this prefix, as {@code type:value}. */
    private static final String ARGUMENT = "amqp.argument.";

    private static final String DEAD_LETTER_EXCHANGE = ARGUMENT + "x-dead-letter-exchange";

    /** Marks a topic whose queue has lost its dead-letter exchange in a restore. The name is stored, and never changes. */
    private static final String KEEPS_DEAD = "queue.keeps-dead";

    /** The foreign settings that tie a queue to the clients that it has had. */
    private static final Set<String> CLIENT_SETTINGS = Set.of("amqp.exclusive", "amqp.owner", "amqp.consumed");

    /** The other foreign settings by which the AMQP listener deletes a queue, or drops or forwards its waiting messages. */
    private static final Set<String> REMOVING_SETTINGS = Set.of(
            "amqp.auto-delete",
            ARGUMENT + "x-expires",
            ARGUMENT + "x-message-ttl",
            ARGUMENT + "x-max-length",
            ARGUMENT + "x-max-length-bytes",
            DEAD_LETTER_EXCHANGE,
            ARGUMENT + "x-dead-letter-routing-key");

    private StrictQueues() {}

    /** Returns the foreign settings of a queue that is not deleted because its former owner or consumers are gone. */
    public static Map<String, String> withoutClients(Map<String, String> foreignConfig) {
        return Map.copyOf(Maps.filterKeys(foreignConfig, key -> !CLIENT_SETTINGS.contains(key)));
    }

    /** Returns foreign settings without limits, expiry, automatic deletion and dead-letter exchange. */
    public static Map<String, String> keepingMessages(Map<String, String> foreignConfig) {
        Map<String, String> kept = new HashMap<>(withoutClients(foreignConfig));
        kept.keySet().removeAll(REMOVING_SETTINGS);
        if (foreignConfig.containsKey(DEAD_LETTER_EXCHANGE)) {
            kept.put(KEEPS_DEAD, "true");
        }
        return kept;
    }

    /** Whether dead messages stay in the queue, although an AMQP queue without a dead-letter exchange discards them. */
    public static boolean keepsDeadMessages(Topic topic) {
        return topic.foreignConfig().containsKey(KEEPS_DEAD)
                && !topic.foreignConfig().containsKey(DEAD_LETTER_EXCHANGE);
    }

    /** Whether only one consumer at a time gets messages. */
    public static boolean hasSingleActiveConsumer(Topic topic) {
        return "bool:true".equals(topic.foreignConfig().get(ARGUMENT + "x-single-active-consumer"));
    }

    public static boolean hasPriorities(Topic topic) {
        String highest = topic.foreignConfig().get(ARGUMENT + "x-max-priority");
        return highest != null && !highest.endsWith(":0");
    }

    /** Whether the size of the ready messages is limited, by dropping messages or by refusing them. */
    public static boolean hasByteLimit(Topic topic, QueueEntry.Settings settings) {
        return settings.limits().maxBytes() > 0 || topic.foreignConfig().containsKey(ARGUMENT + "x-max-length-bytes");
    }

    /** Whether the leader reads every record as it is appended, with or without consumers. */
    public static boolean isIndexed(Topic topic, QueueEntry.Settings settings) {
        return (settings.lookAhead() >= FULL_LOOK_AHEAD || settings.limits().isLengthSet() || hasPriorities(topic))
                && !settings.keyed()
                && areOn(topic);
    }

    /** Whether foreign settings have the {@link #EXACT_MARK}. */
    public static boolean areExact(Map<String, String> foreignConfig) {
        return foreignConfig.entrySet().containsAll(EXACT_MARK.entrySet());
    }

    /** Until an upgrade is finalised, such a message is discarded when it returns, as in other queues. */
    public static boolean keepLeasedInPurge(ClusterImage image) {
        return image.formats() >= Formats.THIRD;
    }

    public static boolean areOn(Topic topic) {
        return topic.foreignConfig().entrySet().containsAll(MARK.entrySet());
    }
}
