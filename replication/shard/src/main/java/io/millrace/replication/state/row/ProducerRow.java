package io.millrace.replication.state.row;

import io.millrace.replication.state.Producer;
import io.millrace.replication.state.ShardCommand.ProducerKey;
import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Rows of PRODUCERS: the state of a producer on a partition. {@code partition u32, producer id i64} → epoch
 * i16, coordinator epoch i32, first offset of the open transaction i64 (-1: none), count u8, and for each of the last
 * batches first sequence i32, last sequence i32, base offset i64, time i64. Version 2 adds the request hash u32 to
 * each batch, and is written only if one of them has a hash.
 */
public final class ProducerRow {
    private static final int FIXED = 2 + 4 + 8 + 1;
    private static final int BATCH = 4 + 4 + 8 + 8;
    private static final byte WITH_HASHES = 2;

    private ProducerRow() {}

    public static @Nullable Producer get(Rows rows, int partition, long producerId) {
        byte[] value = rows.get(Family.PRODUCERS, key(partition, producerId));
        return value == null ? null : decode(value);
    }

    public static void put(Rows rows, int partition, long producerId, Producer producer) {
        rows.put(Family.PRODUCERS, key(partition, producerId), encode(producer));
    }

    public static void delete(Rows rows, int partition, long producerId) {
        rows.delete(Family.PRODUCERS, key(partition, producerId));
    }

    /** Deletes producers of a partition, at most {@code limit}; returns how many. */
    public static int deleteSome(Rows rows, int partition, int limit) {
        List<byte[]> keys = new ArrayList<>();
        rows.scan(
                Family.PRODUCERS,
                key(partition, 0),
                key(partition, -1),
                (key, value) -> keys.size() < limit && keys.add(key));
        keys.forEach(key -> rows.delete(Family.PRODUCERS, key));
        return keys.size();
    }

    /**
     * Visits the producers of the shard after one, by partition and id, until the visitor returns false; null: from the
     * first on.
     */
    public static void scan(Rows rows, @Nullable ProducerKey behind, BiPredicate<ProducerKey, Producer> visitor) {
        byte[] aboveAll = {-1, -1, -1, -1, -1};
        byte[] from = behind == null ? new byte[0] : Arrays.copyOf(key(behind.partition(), behind.producerId()), 13);
        rows.scan(Family.PRODUCERS, from, aboveAll, (key, value) -> visitor.test(producerKey(key), decode(value)));
    }

    /** Visits the producers of a partition, by id, until the visitor returns false. */
    public static void scanPartition(Rows rows, int partition, BiPredicate<Long, Producer> visitor) {
        rows.scan(
                Family.PRODUCERS,
                key(partition, 0),
                key(partition, -1),
                (key, value) -> visitor.test(producerKey(key).producerId(), decode(value)));
    }

    private static ProducerKey producerKey(byte[] key) {
        if (key.length != 12) {
            throw RowBytes.corrupt("producers");
        }
        ByteBuffer in = ByteBuffer.wrap(key);
        return new ProducerKey(in.getInt(), in.getLong());
    }

    public static byte[] encode(Producer producer) {
        boolean hasHashes = false;
        for (Producer.Batch batch : producer.batches()) {
            hasHashes |= batch.requestHash() != Producer.Content.NO_HASH;
        }
        ByteBuffer out = RowBytes.value(
                        hasHashes ? WITH_HASHES : RowBytes.VERSION,
                        FIXED + batchBytes(hasHashes) * producer.batches().size())
                .putShort(producer.epoch())
                .putInt(producer.coordinatorEpoch())
                .putLong(producer.openFrom())
                .put((byte) producer.batches().size());
        for (Producer.Batch batch : producer.batches()) {
            out.putInt(batch.firstSequence())
                    .putInt(batch.lastSequence())
                    .putLong(batch.baseOffset())
                    .putLong(batch.timeMicros());
            if (hasHashes) {
                out.putInt(batch.requestHash());
            }
        }
        return RowBytes.bytes(out);
    }

    private static int batchBytes(boolean hasHashes) {
        return hasHashes ? BATCH + Integer.BYTES : BATCH;
    }

    public static Producer decode(byte[] value) {
        ByteBuffer in = RowBytes.openUpTo(WITH_HASHES, "producers", value);
        boolean hasHashes = value[0] == WITH_HASHES;
        if (in.remaining() < FIXED) {
            throw RowBytes.corrupt("producers");
        }
        short epoch = in.getShort();
        int coordinatorEpoch = in.getInt();
        long openFrom = in.getLong();
        int count = in.get();
        if (count < 0 || count > Producer.BATCHES_KEPT || in.remaining() != count * batchBytes(hasHashes)) {
            throw RowBytes.corrupt("producers");
        }
        List<Producer.Batch> batches = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            batches.add(new Producer.Batch(
                    in.getInt(),
                    in.getInt(),
                    in.getLong(),
                    in.getLong(),
                    hasHashes ? in.getInt() : Producer.Content.NO_HASH));
        }
        return new Producer(epoch, coordinatorEpoch, openFrom, batches);
    }

    /** Producer ids are not negative, so their unsigned bytes sort in numeric order. */
    public static byte[] key(int partition, long producerId) {
        return ByteBuffer.allocate(12).putInt(partition).putLong(producerId).array();
    }
}
