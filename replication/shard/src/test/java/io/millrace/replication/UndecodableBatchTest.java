package io.millrace.replication;

import static io.millrace.replication.ShardRig.P0;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.record.LogRecord;
import io.millrace.replication.clean.Compaction;
import io.millrace.replication.clean.Compaction.Rules;
import io.millrace.storage.clean.Pace;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compaction and search of batches at and beyond the limits of the decoder. Earlier releases stored such batches. */
class UndecodableBatchTest {
    private static final Rules RULES = new Rules(0, 1_000, 1_000, true);
    private static final byte[] KEY = {1};
    private static final byte[] OTHER_KEY = {2};

    @Test
    void aTombstoneStaysWhileAnEarlierBatchCannotBeDecoded(@TempDir Path directory) throws Exception {
        try (ShardRig rig = new ShardRig(directory).withPartitions(P0)) {
            rig.appended(P0, batch(OTHER_KEY, null));
            rig.appended(P0, batch(KEY, new byte[6 << 20]));
            rig.appended(P0, batch(KEY, null));
            rig.appended(P0, batch(new byte[] {3}, new byte[1]));
            compact(rig);
            assertThat(rig.records(P0, 2, 1 << 20))
                    .extracting(LogRecord::offset)
                    .containsExactly(2L, 3L);
            assertThat(Objects.requireNonNull(rig.shard.partition(P0)).records())
                    .as("the tombstone before the batch is removed")
                    .isEqualTo(3);
            assertThat(rig.shard.batches().look(P0).cleaning().tombstonesBelow())
                    .as("no further round is due")
                    .isZero();
        }
    }

    @Test
    void aBatchStaysReadableWhenOnlyItsMostCompressibleRecordRemains(@TempDir Path directory) throws Exception {
        try (ShardRig rig = new ShardRig(directory).withPartitions(P0)) {
            byte[] noise = new byte[50_000];
            new SplittableRandom(1).nextBytes(noise);
            BatchBuilder builder = new BatchBuilder(0);
            builder.append(1, OTHER_KEY, noise);
            builder.append(2, KEY, new byte[6 << 20]);
            rig.appended(P0, builder.build(Compression.ZSTD));
            rig.appended(P0, batch(OTHER_KEY, new byte[1]));
            compact(rig);
            assertThat(rig.records(P0, 0, 1 << 20))
                    .extracting(LogRecord::offset)
                    .containsExactly(1L, 2L);
            assertThat(rig.shard.offsetAtTime(P0, 2).offset()).isEqualTo(1);
        }
    }

    @Test
    void aSearchByTimeFindsTheStartOfABatchThatCannotBeDecoded(@TempDir Path directory) throws Exception {
        try (ShardRig rig = new ShardRig(directory).withPartitions(P0)) {
            rig.appended(P0, batch(OTHER_KEY, null));
            BatchBuilder builder = new BatchBuilder(0);
            builder.append(10, KEY, new byte[6 << 20]);
            builder.append(20, KEY, new byte[1]);
            rig.appended(P0, builder.build(Compression.ZSTD));
            assertThat(rig.shard.offsetAtTime(P0, 15).offset()).isEqualTo(1);
            assertThat(rig.shard.offsetAtTime(P0, 21).offset()).isEqualTo(3);
        }
    }

    private static void compact(ShardRig rig) {
        for (int round = 0; round < 4; round++) {
            rig.time.advance(Duration.ofSeconds(2));
            new Compaction(rig.shard.batches(), P0, RULES, 100, Pace.UNBOUNDED).run(rig.time.millis());
        }
    }

    private static ByteBuffer batch(byte[] key, byte @Nullable [] value) {
        BatchBuilder builder = new BatchBuilder(0);
        builder.append(1, key, value);
        return builder.build(Compression.ZSTD);
    }
}
