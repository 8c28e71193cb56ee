package io.millrace.mirror.copy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.millrace.mirror.copy.CommittedBatches.Batch;
import io.millrace.record.BatchBuilder;
import io.millrace.record.BatchFilter;
import io.millrace.record.BatchHeader;
import io.millrace.record.BatchReader;
import io.millrace.record.Compression;
import io.millrace.record.DecodeLimits;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.IntPredicate;

/** Builds batches as a source stores them. */
final class TestBatches {
    private TestBatches() {}

    static Batch plain(long offset, int epoch, String... values) {
        return at(offset, epoch, records(values));
    }

    static Batch inTransaction(long offset, int epoch, long producer, String... values) {
        return at(offset, epoch, BatchBuilder.inTransaction(records(values), producer, (short) 0));
    }

    static Batch marker(long offset, int epoch, long producer, boolean commits) {
        return at(offset, epoch, BatchBuilder.marker(producer, (short) 0, commits, 1));
    }

    /** @param isDropped called with offset deltas */
    static Batch compacted(Batch batch, IntPredicate isDropped) {
        return at(
                batch.header().baseOffset(),
                batch.header().partitionLeaderEpoch(),
                BatchFilter.without(batch.bytes(), isDropped, DecodeLimits.DEFAULT));
    }

    private static ByteBuffer records(String... values) {
        BatchBuilder builder = new BatchBuilder(128);
        for (String value : values) {
            builder.append(1, null, value.getBytes(UTF_8));
        }
        return builder.build(Compression.NONE);
    }

    static Batch at(long offset, int epoch, ByteBuffer built) {
        ByteBuffer bytes = ByteBuffer.allocate(built.remaining()).put(built).flip();
        BatchHeader.writeOffsetAndEpoch(bytes, 0, offset, epoch);
        return new Batch(BatchHeader.read(bytes, 0), bytes);
    }

    static ByteBuffer joined(List<Batch> batches) {
        ByteBuffer all = ByteBuffer.allocate(
                batches.stream().mapToInt(batch -> batch.bytes().remaining()).sum());
        batches.forEach(batch -> all.put(batch.bytes().duplicate()));
        return all.flip();
    }

    /** Returns the values by offset, without markers. */
    static NavigableMap<Long, String> values(List<Batch> batches) {
        NavigableMap<Long, String> values = new TreeMap<>();
        batches.stream()
                .filter(batch -> !batch.header().isControl())
                .flatMap(batch -> BatchReader.readAll(batch.bytes(), 0, DecodeLimits.DEFAULT).stream())
                .forEach(record -> values.put(record.offset(), new String(requireNonNull(record.value()), UTF_8)));
        return values;
    }
}
