package io.millrace.broker.rpc.fetch;

import io.millrace.replication.PartitionStatus;
import io.millrace.v1.FetchResult;

/** Writes the bounds of a partition to responses. */
final class Statuses {
    private Statuses() {}

    static void fill(FetchResult.Builder result, PartitionStatus status) {
        result.setLogStart(status.logStart())
                .setLogEnd(status.logEnd())
                .setLastStableOffset(status.lastStableOffset())
                .setLeaderEpoch(status.leaderEpoch());
        if (!status.compacted().isEmpty()) {
            result.setCompacted(status.compacted().wire());
        }
    }
}
