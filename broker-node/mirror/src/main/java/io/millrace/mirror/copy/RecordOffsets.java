package io.millrace.mirror.copy;

import io.millrace.mirror.copy.CommittedBatches.Batch;
import io.millrace.record.BatchHeader;
import io.millrace.record.BatchReader;
import io.millrace.replication.extent.Decompression;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The offsets at which some batches have records. Only batches with holes are decoded. Immutable. */
final class RecordOffsets {
    private final NavigableMap<Long, Held> byBase = new TreeMap<>();

    private static final class Held {
        private final long lastOffset;

        /** Ascending; null: all. */
        private final int @Nullable [] deltas;

        Held(Batch batch) {
            BatchHeader header = batch.header();
            lastOffset = header.lastOffset();
            deltas = header.recordCount() > header.lastOffsetDelta() ? null : deltas(batch);
        }
    }

    private RecordOffsets() {}

    /** @throws io.millrace.record.InvalidBatchException if a batch cannot be decoded */
    static RecordOffsets of(List<Batch> batches) {
        RecordOffsets offsets = new RecordOffsets();
        batches.forEach(batch -> offsets.byBase.put(batch.header().baseOffset(), new Held(batch)));
        return offsets;
    }

    private static int[] deltas(Batch batch) {
        if (batch.header().recordCount() == 0) {
            return new int[0];
        }
        return Decompression.streamed(batch.bytes(), limits -> {
            IntStream.Builder deltas = IntStream.builder();
            try (BatchReader reader = new BatchReader(limits)) {
                reader.open(batch.bytes(), 0);
                while (reader.next()) {
                    deltas.add(reader.offsetDelta());
                }
            }
            return deltas.build().toArray();
        });
    }

    boolean contains(long offset) {
        Map.Entry<Long, Held> batch = byBase.floorEntry(offset);
        if (batch == null || offset > batch.getValue().lastOffset) {
            return false;
        }
        int[] deltas = batch.getValue().deltas;
        return deltas == null || Arrays.binarySearch(deltas, (int) (offset - batch.getKey())) >= 0;
    }
}
