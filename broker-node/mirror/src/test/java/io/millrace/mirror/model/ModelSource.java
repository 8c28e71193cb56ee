package io.millrace.mirror.model;

import io.millrace.record.BatchBuilder;
import io.millrace.record.BatchFilter;
import io.millrace.record.BatchHeader;
import io.millrace.replication.TestBatches;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The log of a partition in another cluster, as a link reads it: with holes, markers and rising epochs. */
final class ModelSource {
    /** Local producers use the same id. */
    static final long PRODUCER = 7;

    /** This is enough to reach the epoch base of the mirror. */
    private static final int EPOCH_JUMP = 1_000_000;

    private final Random random;
    private final TreeMap<Long, ByteBuffer> batches = new TreeMap<>();
    long start;
    long end;
    int epoch;

    ModelSource(Random random, long end, int epoch) {
        this.random = random;
        this.end = end;
        this.epoch = epoch;
    }

    void grow() {
        end += random.nextInt(5) == 0 ? random.nextInt(3) : 0;
        epoch += random.nextInt(4) > 0 ? 0 : random.nextInt(20) > 0 ? 1 : EPOCH_JUMP;
        String value = "source " + random.nextLong();
        ByteBuffer batch = switch (random.nextInt(6)) {
            case 0 -> BatchBuilder.marker(PRODUCER, (short) 0, random.nextBoolean(), 1000);
            case 1 -> TestBatches.transactional(PRODUCER, 0, random.nextInt(9), "k", value);
            case 2 -> TestBatches.by(PRODUCER, 0, random.nextInt(9), value);
            case 3 -> BatchFilter.gap(0, random.nextInt(3), 0);
            default -> TestBatches.plain(value, value);
        };
        batches.put(end, TestBatches.at(end, random.nextInt(10) == 0 ? -1 : epoch, batch));
        end = header(batch).lastOffset() + 1;
    }

    void trim() {
        start = random.nextLong(start, end + 1);
    }

    /** Returns the first batch from an offset on, even if it is trimmed; null: there is none. */
    @Nullable
    ByteBuffer next(long offset) {
        Map.Entry<Long, ByteBuffer> next = batches.ceilingEntry(offset);
        return next == null ? null : next.getValue().duplicate();
    }

    /** Returns the batches that have offsets in [from, to). */
    List<BatchHeader> between(long from, long to) {
        return batches.headMap(to).values().stream()
                .map(ModelSource::header)
                .filter(header -> header.lastOffset() >= from)
                .toList();
    }

    static BatchHeader header(ByteBuffer batch) {
        return BatchHeader.read(batch, batch.position());
    }
}
