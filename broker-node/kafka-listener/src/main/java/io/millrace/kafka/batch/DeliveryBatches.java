package io.millrace.kafka.batch;

import io.millrace.broker.queue.worker.Delivery;
import io.millrace.record.BatchBuilder;
import io.millrace.record.BatchHeader;
import io.millrace.record.Compression;
import io.millrace.record.LogRecord;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.jspecify.annotations.Nullable;

/** Encodes the deliveries of a queue as uncompressed record batches, one for each run of offsets. */
public final class DeliveryBatches {

    private DeliveryBatches() {}

    /**
     * @param deliveries of one partition, sorted by offset; not empty
     * @param isAppendTime whether the timestamps are those of the broker, of which a batch has only one
     */
    public static BaseRecords of(List<Delivery> deliveries, boolean isAppendTime) {
        List<ByteBuffer> batches =
                Delivery.runs(deliveries, one -> isAppendTime ? one.record().timestamp() : 0).stream()
                        .map(run -> batch(run, isAppendTime))
                        .toList();
        if (batches.size() == 1) {
            return KafkaRecords.of(batches.get(0));
        }
        ByteBuffer all = ByteBuffer.allocate(
                batches.stream().mapToInt(ByteBuffer::remaining).sum());
        batches.forEach(all::put);
        return KafkaRecords.of(all.flip());
    }

    /** Returns an upper estimate of the size of deliveries in one batch. */
    public static int bytes(List<Delivery> deliveries) {
        long bytes = BatchHeader.SIZE;
        for (Delivery one : deliveries) {
            LogRecord record = one.record();
            bytes += BatchBuilder.maxRecordBytes(length(record.key()), length(record.value()), record.headers());
        }
        return Math.toIntExact(bytes);
    }

    private static int length(byte @Nullable [] bytes) {
        return bytes == null ? -1 : bytes.length;
    }

    private static ByteBuffer batch(List<Delivery> run, boolean isAppendTime) {
        BatchBuilder builder = new BatchBuilder(bytes(run));
        run.forEach(one -> builder.appendCopy(one.record()));
        ByteBuffer batch = builder.build(Compression.NONE);
        LogRecord first = run.get(0).record();
        BatchHeader.writeOffsetAndEpoch(batch, 0, first.offset(), -1);
        if (isAppendTime) {
            BatchHeader.writeLogAppendTime(batch, 0, first.timestamp());
        }
        return batch;
    }
}
