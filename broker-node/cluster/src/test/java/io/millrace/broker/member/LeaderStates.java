package io.millrace.broker.member;

import io.millrace.broker.ops.CopyState;
import io.millrace.broker.ops.ReplicaState;
import io.millrace.replication.LogEnd;
import io.millrace.replication.VerificationState;
import java.util.List;

/** Creates what the leader of a shard reports. */
final class LeaderStates {
    private LeaderStates() {}

    static ReplicaState of(
            int shard, long term, int leader, List<ReplicaState.MemberState> members, boolean isChanging) {
        return new ReplicaState(
                shard,
                1,
                term,
                true,
                leader,
                0,
                LogEnd.EMPTY,
                "",
                0,
                0,
                VerificationState.UNSUPPORTED,
                members,
                isChanging,
                0,
                CopyState.NONE,
                0);
    }
}
