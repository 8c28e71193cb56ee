package io.millrace.client.consume;

import io.millrace.member.PartitionId;
import io.millrace.record.BatchReader;

/** Receives records one by one, in offset order for each partition. It owns the arrays that it receives. */
@FunctionalInterface
public interface RecordSink {
    /** @param record is at the record, and is valid only during this call */
    void record(PartitionId id, BatchReader record, int leaderEpoch);
}
