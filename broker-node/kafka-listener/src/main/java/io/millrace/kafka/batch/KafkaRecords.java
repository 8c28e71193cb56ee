package io.millrace.kafka.batch;

import io.millrace.replication.Isolation;
import java.nio.ByteBuffer;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/** Passes record batches between Kafka's messages and the core without copying them. */
public final class KafkaRecords {
    private KafkaRecords() {}

    /** Returns the bytes of the batches; null if the request has none. */
    public static @Nullable ByteBuffer bytes(@Nullable BaseRecords records) {
        return records instanceof MemoryRecords found ? found.buffer() : null;
    }

    public static BaseRecords of(ByteBuffer batches) {
        return MemoryRecords.readableRecords(batches);
    }

    /** Returns empty records, for responses without records: a client fails on null. */
    public static BaseRecords none() {
        return MemoryRecords.EMPTY;
    }

    /**
     * Returns a batch without records that covers the offsets from {@code first} to {@code last}. A consumer skips a
     * gap at the end of a partition only if it receives such a batch. Without it, the consumer requests the same offset
     * forever.
     */
    public static BaseRecords gap(long first, long last, int leaderEpoch) {
        return of(emptyBatch(first, last, leaderEpoch));
    }

    static ByteBuffer emptyBatch(long first, long last, int leaderEpoch) {
        ByteBuffer batch = ByteBuffer.allocate(DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
        DefaultRecordBatch.writeEmptyHeader(
                batch,
                RecordBatch.CURRENT_MAGIC_VALUE,
                RecordBatch.NO_PRODUCER_ID,
                RecordBatch.NO_PRODUCER_EPOCH,
                RecordBatch.NO_SEQUENCE,
                first,
                Math.min(last, first + Integer.MAX_VALUE),
                leaderEpoch,
                TimestampType.CREATE_TIME,
                RecordBatch.NO_TIMESTAMP,
                false,
                false);
        return batch.flip();
    }

    /** Returns the isolation for the field {@code isolation_level} of a request. */
    public static Isolation isolation(byte level) {
        return level == 0 ? Isolation.STORED : Isolation.STORED_STABLE;
    }
}
