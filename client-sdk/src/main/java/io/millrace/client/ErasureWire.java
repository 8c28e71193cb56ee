package io.millrace.client;

import io.millrace.client.admin.ErasureReceipt;
import io.millrace.v1.ErasedBackups;
import io.millrace.v1.ErasureProgress;
import java.time.Instant;

/** Converts between {@link ErasureReceipt} and the protobuf messages. Stateless. */
final class ErasureWire {
    private ErasureWire() {}

    static ErasureReceipt.Progress progress(ErasureProgress wire) {
        return new ErasureReceipt.Progress(
                wire.getPartitionsDone(),
                wire.getPartitions(),
                wire.getRecords(),
                wire.getReplicasDone(),
                wire.getReplicas());
    }

    static ErasureReceipt receipt(io.millrace.v1.ErasureReceipt wire) {
        return new ErasureReceipt(
                wire.getPartitionsList().stream()
                        .map(each -> new ErasureReceipt.Partition(
                                each.getPartition(), each.getLogEnd(), each.getRecords(), each.getBytes()))
                        .toList(),
                wire.getReplicasList().stream()
                        .map(each -> new ErasureReceipt.Replica(
                                each.getBroker(),
                                each.getShard(),
                                each.getCleanAtMillis() == 0 ? null : Instant.ofEpochMilli(each.getCleanAtMillis()),
                                each.getProblem()))
                        .toList(),
                wire.hasBackups() ? backups(wire.getBackups()) : null,
                wire.getLinksList(),
                wire.getProblemsList());
    }

    private static ErasureReceipt.Backups backups(ErasedBackups wire) {
        return new ErasureReceipt.Backups(
                wire.getUntilMillis() == 0 ? null : Instant.ofEpochMilli(wire.getUntilMillis()),
                wire.getKeptByList(),
                wire.getKeptByBucketList());
    }
}
