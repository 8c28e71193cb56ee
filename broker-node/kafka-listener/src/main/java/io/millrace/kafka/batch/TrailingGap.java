package io.millrace.kafka.batch;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.replication.Isolation;
import io.millrace.replication.ReadBatches;
import java.nio.ByteBuffer;
import java.util.function.IntPredicate;
import org.apache.kafka.common.record.internal.BaseRecords;

/**
 * Reports the gap at the end of a partition to a client that needs a record in every response with batches.
 * kafka-python 2.0.2 throws an IndexError otherwise. Kafka never compacts the newest records, so its users rarely see
 * that. Such a client gets the last stored batch in front of the gap, and skips its records, as every client skips
 * those below the requested offset.
 */
public final class TrailingGap {
    /** The version of Fetch that kafka-python 2.0.2 uses. Clients with newer versions need only the gap. */
    public static final int LAST_VERSION_THAT_NEEDS_A_RECORD = 4;

    private TrailingGap() {}

    /**
     * Returns the last stored batch, if there is one, and then the gap. Blocks on the disk.
     *
     * @param first the first offset of the gap
     * @param last the last offset of the gap
     * @param reserves reserves this many bytes for the response; if it returns false, the result is empty
     * @throws io.millrace.error.FaultException as a read of the partition
     */
    public static BaseRecords afterLastBatch(
            Place place, long first, long last, int leaderEpoch, IntPredicate reserves) {
        ByteBuffer gap = KafkaRecords.emptyBatch(first, last, leaderEpoch);
        long stored = place.shard().batches().lastStoredOffset(place.id());
        if (stored < 0) {
            return KafkaRecords.of(gap);
        }
        if (stored >= first && place.status().lastStableOffset() == last + 1) {
            return KafkaRecords.of(gap); // it ends at an open transaction, which such a client would read
        }
        int bytes = place.shard()
                .readWithin(place.id(), stored, 0, Isolation.STORED)
                .withheldBytes();
        if (stored >= first || !reserves.test(2 * bytes + gap.remaining())) {
            return KafkaRecords.none(); // the client repeats its request
        }
        ReadBatches read = place.shard().readWithin(place.id(), stored, bytes, Isolation.STORED);
        if (read.nextOffset() > first) {
            return KafkaRecords.none(); // a compaction has changed the partition meanwhile
        }
        ByteBuffer both = ByteBuffer.allocate(read.batches().remaining() + gap.remaining());
        return KafkaRecords.of(both.put(read.batches()).put(gap).flip());
    }
}
