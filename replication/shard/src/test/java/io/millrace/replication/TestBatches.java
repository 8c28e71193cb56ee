package io.millrace.replication;

import io.millrace.record.BatchBuilder;
import io.millrace.record.BatchHeader;
import io.millrace.record.Compression;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Batches as producers send them. */
public final class TestBatches {
    private TestBatches() {}

    public static ByteBuffer plain(String... values) {
        return at(1000, values);
    }

    /** Records a millisecond apart. */
    public static ByteBuffer at(long timestamp, String... values) {
        return builder(timestamp, values).build(Compression.NONE);
    }

    public static ByteBuffer compressed(long timestamp, String... values) {
        return builder(timestamp, values).build(Compression.GZIP);
    }

    public static ByteBuffer by(long producerId, int epoch, int sequence, String... values) {
        return builder(1000, values).build(Compression.NONE, producerId, (short) epoch, sequence);
    }

    /** Returns a transactional batch with one record. */
    public static ByteBuffer transactional(long producerId, int epoch, int sequence, String key, String value) {
        BatchBuilder builder = new BatchBuilder(256);
        builder.append(1000, key.getBytes(StandardCharsets.UTF_8), value.getBytes(StandardCharsets.UTF_8));
        ByteBuffer batch = builder.build(Compression.NONE, producerId, (short) epoch, sequence)
                .slice();
        batch.putShort(BatchHeader.CRC_COVERS_FROM, (short) 0x10);
        BatchHeader.writeMaxTimestamp(batch, 0, 1000);
        return batch;
    }

    /** Returns a batch with one record. */
    public static ByteBuffer keyed(String key, String value) {
        BatchBuilder builder = new BatchBuilder(256);
        builder.append(1000, key.getBytes(StandardCharsets.UTF_8), value.getBytes(StandardCharsets.UTF_8));
        return builder.build(Compression.NONE);
    }

    public static ByteBuffer ofBytes(int valueBytes) {
        BatchBuilder builder = new BatchBuilder(valueBytes + 100);
        builder.append(1000, null, new byte[valueBytes]);
        return builder.build(Compression.NONE);
    }

    private static BatchBuilder builder(long timestamp, String... values) {
        BatchBuilder builder = new BatchBuilder(256);
        long time = timestamp;
        for (String value : values) {
            builder.append(time++, null, value.getBytes(StandardCharsets.UTF_8));
        }
        return builder;
    }

    /** Gives a batch an offset and an epoch. */
    public static ByteBuffer at(long offset, int epoch, ByteBuffer batch) {
        BatchHeader.writeOffsetAndEpoch(batch, batch.position(), offset, epoch);
        return batch;
    }
}
