package io.millrace.kafka.group.state;

import com.google.protobuf.ByteString;
import java.util.List;

/** What the owner of a {@link ClassicGroup} has to do after an event. */
public sealed interface Action {

    /**
     * Completes a join.
     *
     * @param members all members, for the leader; else empty
     * @param skipAssignment the leader must not assign the partitions
     */
    record Joined(
            long request,
            short error,
            int generation,
            String protocolType,
            String protocol,
            String leader,
            String memberId,
            List<Snapshot.Member> members,
            boolean skipAssignment)
            implements Action {
        public Joined {
            members = List.copyOf(members);
        }

        public static Joined failed(long request, short error, String memberId) {
            return new Joined(request, error, -1, "", "", "", memberId, List.of(), false);
        }
    }

    /** Completes a sync. */
    record Synced(long request, short error, String protocolType, String protocol, ByteString assignment)
            implements Action {
        static Synced failed(long request, short error) {
            return new Synced(request, error, "", "", ByteString.EMPTY);
        }
    }

    /** Replicates the state of the group. The result is passed to {@link ClassicGroup#stored}. */
    record Store(long number, Snapshot snapshot) implements Action {}
}
