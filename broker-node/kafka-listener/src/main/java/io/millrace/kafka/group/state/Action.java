package io.millrace.kafka.group.state;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What the owner of a {@link KafkaGroup} has to do after an event. */
public sealed interface Action {

    /** Completes a request. */
    sealed interface Response extends Action {
        long request();

        Response withError(short code);
    }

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
            implements Response {
        public Joined {
            members = List.copyOf(members);
        }

        public static Joined failed(long request, short error, String memberId) {
            return new Joined(request, error, -1, "", "", "", memberId, List.of(), false);
        }

        @Override
        public Joined withError(short code) {
            return failed(request, code, memberId);
        }
    }

    /** Completes a sync. */
    record Synced(long request, short error, String protocolType, String protocol, ByteString assignment)
            implements Response {
        static Synced failed(long request, short error) {
            return new Synced(request, error, "", "", ByteString.EMPTY);
        }

        @Override
        public Synced withError(short code) {
            return failed(request, code);
        }
    }

    /**
     * Completes a heartbeat of the consumer protocol.
     *
     * @param assignment null: unchanged
     */
    record Reconciled(
            long request,
            short error,
            int epoch,
            int intervalMillis,
            @Nullable Set<NamedPartition> assignment) implements Response {
        public static Reconciled failed(long request, short error) {
            return new Reconciled(request, error, 0, 0, null);
        }

        @Override
        public Reconciled withError(short code) {
            return failed(request, code);
        }
    }

    /** Replicates the state of the group. The result is passed to {@link KafkaGroup#stored}. */
    record Store(long number, StoredGroup snapshot) implements Action {}
}
