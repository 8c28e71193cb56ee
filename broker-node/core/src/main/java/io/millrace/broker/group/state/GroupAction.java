package io.millrace.broker.group.state;

import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.NewOwner;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An action that the coordinator has to execute, in the order of the list. */
public sealed interface GroupAction {

    /** A message to a member. */
    sealed interface Message extends GroupAction {
        long stream();
    }

    /**
     * Commit owners, and report the result with {@link GroupEvent.Decided} or {@link GroupEvent.Lost}. There is one
     * proposal at a time. {@code gone}: partitions whose owners are to be deleted.
     */
    record Propose(long proposal, List<NewOwner> owners, List<PartitionId> gone) implements GroupAction {
        public Propose {
            owners = List.copyOf(owners);
            gone = List.copyOf(gone);
        }
    }

    /** Accept the member. {@code owned}: the partitions that it still owns, of those that it named. */
    record Welcome(long stream, UUID member, long sessionTimeoutNanos, List<Held> owned) implements Message {
        public Welcome {
            owned = List.copyOf(owned);
        }
    }

    record Pong(long stream, long number) implements Message {}

    record Assign(long stream, List<Held> partitions) implements Message {
        public Assign {
            partitions = List.copyOf(partitions);
        }
    }

    record Revoke(long stream, List<Held> partitions) implements Message {
        public Revoke {
            partitions = List.copyOf(partitions);
        }
    }

    /** Notify the member that it is no member any more. {@link End} follows. */
    record Fence(long stream, Why why) implements Message {}

    /** End the stream: no further message is sent on it, and messages from it are ignored. */
    record End(long stream) implements GroupAction {}

    /** Commit which member has an instance name; null: none any more. Only the next coordinator uses this. */
    record NoteInstance(String name, @Nullable UUID member, long sessionTimeoutNanos) implements GroupAction {}

    /** Send a {@link GroupEvent.Tick} at this time, or earlier. Replaces the previous wake-up. */
    record WakeAt(long nanos) implements GroupAction {}

    enum Why {
        TIMED_OUT,
        REPLACED,
        GROUP_DELETED
    }
}
