package io.millrace.broker.group.state;

import io.millrace.replication.state.Ownership;
import io.millrace.replication.state.PartitionId;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A partition in a group: its committed state, and what only the coordinator knows. Owned by {@link GroupState}. */
final class Seat {
    /** The name of a topic that the metadata does not contain yet. */
    static final String UNNAMED = "";

    final PartitionId id;

    /** The topic's name. */
    String topic;

    /** The committed owner epoch. */
    long epoch;

    /** The committed owner; it may have left since. */
    @Nullable
    UUID owner;

    boolean isPaused;

    /** The rack of the partition's leader, unless there was a failure; empty: not known. */
    String rack = "";

    /** The number of unread records at the last measurement. */
    long lag;

    /** Whether the group has a position on the partition. */
    boolean isOpen;

    /**
     * The highest owner epoch that the partition's shard has seen. The shard refuses members with an epoch up to this
     * one, except the member that claimed the highest.
     */
    long epochsTaken;

    /** Whether the owner has released the partition, or is no member any more. This stays true if the owner rejoins. */
    boolean isReleased;

    /** Whether the owner was asked to release the partition. */
    boolean isRevoked;

    /** The preferred next owner, if the balance allows it. */
    @Nullable
    UUID heir;

    /** Time of the last change of the owner or its state. */
    long since;

    Seat(PartitionId id, String topic, long since) {
        this.id = id;
        this.topic = topic;
        this.since = since;
    }

    /** Applies the committed state. */
    void adopt(Ownership committed, long nanos) {
        epoch = committed.epoch();
        owner = committed.owner();
        isReleased = false;
        isRevoked = false;
        heir = null;
        since = nanos;
    }

    /** Whether no member owns the partition under the committed epoch. */
    boolean isFree() {
        return owner == null || isReleased || epochsTaken >= epoch;
    }

    boolean isNamed() {
        return !topic.equals(UNNAMED);
    }

    Held held() {
        return new Held(id, epoch);
    }
}
