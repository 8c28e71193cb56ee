package io.millrace.client.admin;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What {@link Backups#restore} restores. Immutable. Begin with {@link #cluster} or {@link #topic(String, String)}.
 *
 * @param repository empty: the only repository that has restore points
 * @param time selects the newest restore point at or before it; null: the newest of all
 * @param topic in the client's namespace; empty: the whole cluster
 * @param newName of the topic
 */
public record Restore(
        String repository,
        @Nullable Instant time,
        String topic,
        String newName,
        boolean skipsDamaged,
        boolean allowsErasedRecords) {

    /** Restores everything, into a cluster without topics. */
    public static Restore cluster() {
        return new Restore("", null, "", "", false, false);
    }

    /** Restores one topic with its positions and queues. The names may be equal. */
    public static Restore topic(String name, String newName) {
        if (name.isEmpty() || newName.isEmpty()) {
            throw new IllegalArgumentException("the name of a topic must not be empty");
        }
        return new Restore("", null, name, newName, false, false);
    }

    public Restore from(String id) {
        return new Restore(id, time, topic, newName, skipsDamaged, allowsErasedRecords);
    }

    public Restore at(Instant latest) {
        return new Restore(repository, latest, topic, newName, skipsDamaged, allowsErasedRecords);
    }

    /** Leaves out records whose objects are missing or damaged, instead of failing. */
    public Restore skippingDamaged() {
        return new Restore(repository, time, topic, newName, true, allowsErasedRecords);
    }

    /** Allows a restore point with records that were erased later. */
    public Restore withErasedRecords() {
        return new Restore(repository, time, topic, newName, skipsDamaged, true);
    }

    /**
     * What a restore does.
     *
     * @param topics the first 1,000 of {@code topicCount}, by name
     * @param users those that the cluster does not have yet
     * @param damage the first 100 of {@code damagedRanges}
     * @param warnings what is left out or changed
     */
    public record Plan(
            String repository,
            Backups.RestorePoint restorePoint,
            List<Topic> topics,
            int topicCount,
            long partitions,
            long records,
            long bytes,
            int groups,
            int users,
            List<Damage> damage,
            long damagedRanges,
            List<String> warnings) {}

    /** A restored topic. Outside the default namespace its name is {@code namespace/name}. */
    public record Topic(String name, int partitions, int queues, long records, long bytes) {}

    /** Records that cannot be restored. */
    public record Damage(String topic, int partition, long firstOffset, long lastOffset, String cause) {}

    /** The stages of a restore. */
    public enum State {
        RUNNING,
        /** The topics can be used. */
        DONE,
        /** It has failed or was cancelled, and its topics are deleted. */
        FAILED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * How far a restore is.
     *
     * @param topic its new name; empty: the whole cluster
     * @param error why the restore has failed, or is being retried
     */
    public record Progress(
            State state,
            String repository,
            Backups.RestorePoint restorePoint,
            String topic,
            long partitions,
            long restoredPartitions,
            String error) {}
}
