package io.millrace.client;

import java.util.Map;
import java.util.Set;

/**
 * Is notified when a group changes the partitions of a {@link Consumer}. For each partition, {@link #assigned} alternates with
 * {@link #revoked} or {@link #lost}, and its records are returned only between them.
 *
 * <p>The methods run inside {@link Consumer#poll} and {@link Consumer#close}. They may seek and commit, but not poll, close or
 * change the assignment. If one throws, the poll throws the same exception, and the next poll repeats the call. The other
 * partitions continue meanwhile.
 */
public interface AssignmentListener {
    /**
     * Called before the first records of these partitions. A seek here replaces the committed offset, even one that has
     * expired. A database can store {@link ClaimedPosition#ownerEpoch}, and refuse the writes of owners with a lower one.
     */
    default void assigned(Map<TopicPartition, ClaimedPosition> partitions) {}

    /** Called before these partitions are released. The consumer still owns them, and can commit. */
    default void revoked(Set<TopicPartition> partitions) {}

    /** Called when these partitions may already have another owner, as after a session timeout. It is too late to commit. */
    default void lost(Set<TopicPartition> partitions) {}
}
