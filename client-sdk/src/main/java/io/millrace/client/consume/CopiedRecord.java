package io.millrace.client.consume;

import io.millrace.member.PartitionId;
import io.millrace.record.RecordHeader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record that was copied out of its batch.
 *
 * @param bytes its size in the batch, without compression
 */
public record CopiedRecord(
        PartitionId id,
        long offset,
        long timestamp,
        byte @Nullable [] key,
        byte @Nullable [] value,
        List<RecordHeader> headers,
        int leaderEpoch,
        int bytes) {}
