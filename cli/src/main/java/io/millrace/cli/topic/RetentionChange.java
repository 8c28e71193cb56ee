package io.millrace.cli.topic;

import io.millrace.client.PartitionDescription;
import io.millrace.client.TopicDescription;
import io.millrace.text.Durations;
import io.millrace.text.Sizes;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A change of a topic's settings, which may delete records that the topic has now. Pure.
 *
 * @param reset the keys that get their defaults
 */
record RetentionChange(TopicDescription topic, Map<String, String> set, List<String> reset, Instant now) {
    private static final String POLICY = "cleanup.policy";
    private static final long UNLIMITED = Long.MAX_VALUE;

    /** Returns the key of a setting by which the change may delete existing records, if there is one. */
    Optional<String> deletingSetting() {
        if (topic.partitions().stream().allMatch(partition -> partition.records() == 0)) {
            return Optional.empty();
        }
        if (begins("compact")) {
            return Optional.of(POLICY);
        }
        if (!nextPolicy().contains("delete")) {
            return Optional.empty();
        }
        return Stream.of("retention.millis", "retention.bytes", "retain.unconsumed.millis", "retain.unconsumed.bytes")
                .filter(key -> key.startsWith("retention.") ? expiresRecords(key) : releasesRecords(key))
                .findFirst();
    }

    private String nextPolicy() {
        return reset.contains(POLICY)
                ? "delete"
                : set.getOrDefault(POLICY, present(POLICY)).toLowerCase(Locale.ROOT);
    }

    private boolean begins(String policy) {
        return nextPolicy().contains(policy) && !present(POLICY).contains(policy);
    }

    /** Only the broker knows the default, so one that comes into force may be as low as any. */
    private boolean expiresRecords(String key) {
        String next = reset.contains(key)
                ? null
                : set.getOrDefault(key, topic.config().get(key));
        if (next == null) {
            return begins("delete") || topic.config().containsKey(key);
        }
        return (begins("delete") || limit(key, next) < limit(key, present(key))) && isExceeded(key, limit(key, next));
    }

    /** Whether expired records that groups or queues hold back may no longer be kept. Groups hold none without a limit. */
    private boolean releasesRecords(String key) {
        long before = limit(key, present(key));
        long next = reset.contains(key) ? UNLIMITED : limit(key, set.getOrDefault(key, present(key)));
        return topic.partitions().stream()
                        .anyMatch(one -> !one.retention().pins().isEmpty())
                && (next < before ? isExceeded(key, next) : next == UNLIMITED && before != UNLIMITED);
    }

    private boolean isExceeded(String key, long limit) {
        return limit != UNLIMITED
                && topic.partitions().stream()
                        .filter(partition -> partition.records() > 0)
                        .anyMatch(partition ->
                                (key.endsWith("bytes") ? partition.bytes() : ageMillis(partition)) > limit);
    }

    private long ageMillis(PartitionDescription partition) {
        Instant oldest = partition.retention().oldest();
        return oldest == null ? UNLIMITED : oldest.until(now, ChronoUnit.MILLIS);
    }

    private String present(String key) {
        return topic.effectiveConfig().getOrDefault(key, "");
    }

    /** A value that is no valid limit deletes nothing, because the broker refuses it. */
    private static long limit(String key, String value) {
        try {
            long limit = key.endsWith("bytes")
                    ? Sizes.parse(value.strip())
                    : Durations.parse(value.strip(), ChronoUnit.MILLIS).toMillis();
            return limit > 0 ? limit : UNLIMITED;
        } catch (IllegalArgumentException | ArithmeticException e) {
            return UNLIMITED;
        }
    }
}
