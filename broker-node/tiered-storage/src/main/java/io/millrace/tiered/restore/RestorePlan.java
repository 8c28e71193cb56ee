package io.millrace.tiered.restore;

import io.millrace.broker.name.QualifiedName;
import java.time.Instant;
import java.util.List;

/**
 * What a restore does.
 *
 * @param backup the number of the restore point in its repository
 * @param topics by name
 * @param groups the number of consumer groups
 * @param users the number of users that the cluster does not have yet
 * @param damage the first {@link #MAX_DAMAGE} of {@code damagedRanges} ranges that cannot be restored
 * @param warnings sentences about what is left out or changed
 */
public record RestorePlan(
        String repository,
        long backup,
        Instant time,
        List<RestoredTopic> topics,
        int groups,
        int users,
        List<Damage> damage,
        long damagedRanges,
        List<String> warnings) {
    public static final int MAX_DAMAGE = 100;

    public RestorePlan {
        topics = List.copyOf(topics);
        damage = List.copyOf(damage);
        warnings = List.copyOf(warnings);
    }

    /** @param name after the restore */
    public record RestoredTopic(QualifiedName name, int partitions, int queues, long records, long bytes) {}

    /** @param topic by its name at the restore point */
    public record Damage(QualifiedName topic, int partition, long firstOffset, long lastOffset, String cause) {
        @Override
        public String toString() {
            return "topic " + topic + ", partition " + partition + ", offsets " + firstOffset + " to " + lastOffset
                    + ": " + cause;
        }
    }

    public long partitions() {
        return topics.stream().mapToLong(RestoredTopic::partitions).sum();
    }

    public long records() {
        return topics.stream().mapToLong(RestoredTopic::records).sum();
    }

    public long bytes() {
        return topics.stream().mapToLong(RestoredTopic::bytes).sum();
    }
}
