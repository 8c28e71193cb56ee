package io.millrace.broker.metadata.image;

import io.millrace.replication.clean.Compaction;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a topic for the cleanup of old records, in particular for compaction. Pure.
 *
 * @param deletes whether retention deletes records beyond the age or size limit
 * @param compacts whether only the latest record of each key is kept
 * @param rules for compaction
 */
public record CleanupConfig(boolean deletes, boolean compacts, Compaction.Rules rules) {
    public static final String POLICY = "cleanup.policy";
    public static final String MIN_LAG = "min.compaction.lag.millis";
    public static final String MAX_LAG = "max.compaction.lag.millis";
    public static final String DELETE_RETENTION = "delete.retention.millis";

    /** The policy that neither deletes nor compacts. Formats 3. */
    public static final String NONE = "none";

    static final List<String> KEYS = List.of(POLICY, DELETE_RETENTION, MAX_LAG, MIN_LAG);

    private static final String DELETE = "delete";
    private static final String COMPACT = "compact";
    private static final String BOTH = "compact,delete";
    private static final long DAY_MILLIS = 24 * 3_600_000L;

    /** The maximum of the durations. */
    public static final long MAX_MILLIS = 3650 * DAY_MILLIS;

    /** Returns the effective values where {@code set} was set. The values must have been checked. */
    public static CleanupConfig effective(Map<String, String> set) {
        String policy = normal(set.getOrDefault(POLICY, DELETE));
        return new CleanupConfig(
                policy.equals(DELETE) || policy.equals(BOTH),
                policy.equals(COMPACT) || policy.equals(BOTH),
                new Compaction.Rules(
                        millis(set, MIN_LAG, 0),
                        millis(set, MAX_LAG, DAY_MILLIS),
                        millis(set, DELETE_RETENTION, DAY_MILLIS),
                        policy.equals(COMPACT)));
    }

    private static long millis(Map<String, String> set, String key, long usual) {
        String text = set.get(key);
        return text == null ? usual : Long.parseLong(text);
    }

    /** Normalises the policy: as in Kafka, its values may be in either order and contain spaces. */
    private static String normal(String policy) {
        String plain = policy.replace(" ", "");
        return plain.equals("delete,compact") ? BOTH : plain;
    }

    SortedMap<String, String> asMap() {
        SortedMap<String, String> all = new TreeMap<>();
        all.put(POLICY, compacts ? (deletes ? BOTH : COMPACT) : (deletes ? DELETE : NONE));
        all.put(MIN_LAG, Long.toString(rules.minLagMillis()));
        all.put(MAX_LAG, Long.toString(rules.maxLagMillis()));
        all.put(DELETE_RETENTION, Long.toString(rules.deleteRetentionMillis()));
        return all;
    }

    /**
     * An invalid setting.
     *
     * @param allowed in words
     */
    record Wrong(String key, String value, String allowed) {}

    /** Returns the first invalid setting; null: all are valid. */
    static @Nullable Wrong wrong(Map<String, String> set) {
        String policy = set.get(POLICY);
        if (policy != null
                && !policy.equals(NONE)
                && !List.of(DELETE, COMPACT, BOTH).contains(normal(policy))) {
            return new Wrong(POLICY, policy, DELETE + ", " + COMPACT + " or " + BOTH + ", or " + NONE);
        }
        for (String key : List.of(MIN_LAG, MAX_LAG, DELETE_RETENTION)) {
            String millis = set.get(key);
            if (millis != null && !TopicConfig.isWithin(millis, 0, MAX_MILLIS)) {
                return new Wrong(key, millis, "0 to " + MAX_MILLIS + " milliseconds");
            }
        }
        return null;
    }
}
