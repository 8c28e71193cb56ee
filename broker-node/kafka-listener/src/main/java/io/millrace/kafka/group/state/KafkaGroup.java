package io.millrace.kafka.group.state;

import com.google.protobuf.ByteString;
import io.millrace.replication.state.PartitionId;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * The state machine of a group of Kafka clients. Both kinds serve the requests of the classic protocol. Errors are
 * Kafka's codes, and times are in nanoseconds. Not thread safe.
 */
public sealed interface KafkaGroup permits ClassicGroup, ConsumerGroup {
    /** The phase of a group. */
    enum State {
        EMPTY,
        /** A classic group waits for its members to join. */
        PREPARING,
        /** A classic group waits for its leader's assignment. */
        COMPLETING,
        /** A consumer group waits for its target assignment. */
        ASSIGNING,
        /** The members of a consumer group move towards the target. */
        RECONCILING,
        STABLE;

        public boolean isRebalancing() {
            return this != EMPTY && this != STABLE;
        }
    }

    State state();

    default boolean isShare() {
        return false;
    }

    /** Returns the owner epoch with which positions are stored. */
    int generation();

    StoredGroup snapshot();

    /** Returns the nanoseconds since the last request of each member, by its id. */
    Map<String, Long> heard(long now);

    /** Whether the group has no members and expects none. */
    boolean isIdle();

    /** Returns an estimate of the heap that the members occupy. */
    long heapBytes();

    /** Returns by how many bytes a join would increase {@link #heapBytes}. */
    long growth(Join join);

    /** Returns by how many bytes the assignments in a sync of a member would increase {@link #heapBytes}. */
    long growth(String id, Map<String, ByteString> assignments);

    /** Returns when {@link #tick} has to be called. */
    long wakeAt();

    List<Action> join(Join join, long now);

    /**
     * Requests the assignment of a member.
     *
     * @param type the protocol type that the client expects; empty: not given, as for {@code name}
     * @param assignments of all members, from the leader; else empty
     */
    List<Action> sync(
            long request,
            String id,
            String instance,
            int ofGeneration,
            String type,
            String name,
            Map<String, ByteString> assignments,
            long now);

    /** Notes a heartbeat, and returns its error. */
    short heartbeat(String id, String instance, int ofGeneration, long now);

    /**
     * Checks a commit of positions, and returns its error.
     *
     * @param ofGeneration or the member epoch; negative: the client is no member, and may commit only while the group
     *     has none
     */
    short commit(String id, String instance, int ofGeneration, Collection<PartitionId> partitions, long now);

    /** Removes a member; returns its error. The actions are those of the next {@link #tick}, which must follow. */
    short leave(String id, String instance, long now);

    /**
     * Receives the result of {@link Action.Store}.
     *
     * @param error why the state was not stored; 0: it was
     */
    List<Action> stored(long number, short error, long now);

    /** Notes that a position with this owner epoch has refused a commit. A {@link #tick} must follow. */
    void raise(int epoch);

    /** Makes all members drop their partitions, because an operator has reset positions under an owner epoch. */
    List<Action> reset(int epoch, long now);

    /** Removes the members that have been silent for some time, whatever their sessions. */
    List<Action> removeSilent(long silentNanos, long now);

    /** Applies the timeouts that have expired. */
    List<Action> tick(long now);
}
