package io.millrace.broker.verify;

import io.millrace.internal.v1.DamagedRun;
import io.millrace.internal.v1.PartitionSum;
import io.millrace.internal.v1.StoredSum;
import io.millrace.replication.state.PartitionId;
import java.util.List;
import java.util.Map;

/**
 * All results of a replica's check.
 *
 * @param problem why the check is incomplete; empty: it is complete
 * @param raftIndex of the entry; -1: the replica did not reach it
 */
record ReplicaAnswer(
        int broker,
        String problem,
        long raftIndex,
        Map<PartitionId, PartitionSum> sums,
        Map<PartitionId, StoredSum> stored,
        List<DamagedRun> damaged,
        long bytesRead,
        long repaired) {
    static ReplicaAnswer none(int broker, String problem) {
        return new ReplicaAnswer(broker, problem, -1, Map.of(), Map.of(), List.of(), 0, 0);
    }
}
