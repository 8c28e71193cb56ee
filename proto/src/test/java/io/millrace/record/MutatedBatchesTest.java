package io.millrace.record;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.millrace.error.ErrorCode;
import io.millrace.testing.Seeds;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.junit.jupiter.api.Timeout;

/**
 * A mutated batch with a correct CRC gets a typed error, or every reader decodes it. The readers are this project's and
 * that of Kafka's Java client. Either way time and memory are bounded.
 */
@Timeout(120)
class MutatedBatchesTest {
    private static final DecodeLimits LIMITS = DecodeLimits.DEFAULT.upTo(2 << 20);
    private static final long MAX_ALLOCATED_BYTES = 16 << 20;
    private static final long[] NUMBERS = {0, -1, -2, 64, 300_000, Integer.MAX_VALUE, Integer.MIN_VALUE, Long.MAX_VALUE
    };

    @Seeds(25)
    void aBatchIsRefusedOrReadableByEveryPath(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        BatchBuilder builder = RandomRecords.builder(RandomRecords.small(random, 1 + random.nextInt(6)));
        if (random.nextInt(3) == 0) {
            builder.append(5, new byte[2], new byte[300_000], List.of(new RecordHeader("streamed", null)));
        }
        int count = builder.recordCount();
        byte[] records = RawBatches.body(builder.build(Compression.NONE));
        int refused = 0;
        for (Compression codec : Compression.values()) {
            byte[] compressed = RawBatches.compress(codec, records);
            assertThat(check(RawBatches.around(codec, count, compressed))).isTrue();
            assertThat(check(RawBatches.around(codec, count + 1, compressed))).isFalse();
            for (int i = 0; i < 20; i++) {
                refused += check(RawBatches.of(codec, count, mutate(random, records))) ? 0 : 1;
                refused += check(RawBatches.around(codec, count, mutate(random, compressed))) ? 0 : 1;
            }
        }
        assertThat(refused).isPositive();
    }

    /** Changes bytes, most often near the ends, where the lengths and the codec's framing are. */
    private static byte[] mutate(SplittableRandom random, byte[] bytes) {
        int near = random.nextInt(Math.min(24, bytes.length));
        int at = switch (random.nextInt(3)) {
            case 0 -> near;
            case 1 -> bytes.length - 1 - near;
            default -> random.nextInt(bytes.length);
        };
        byte[] replacement = switch (random.nextInt(5)) {
            case 0 -> new byte[0];
            case 1 -> new byte[] {(byte) (bytes[at] ^ (1 << random.nextInt(8)))};
            case 2 -> new byte[] {(byte) random.nextInt()};
            case 3 -> new byte[] {bytes[at], (byte) random.nextInt()};
            default -> RawBatches.varints(NUMBERS[random.nextInt(NUMBERS.length)]);
        };
        int end = random.nextInt(10) == 0 ? at + 1 : bytes.length;
        return RawBatches.join(Arrays.copyOf(bytes, at), replacement, Arrays.copyOfRange(bytes, at + 1, end));
    }

    /** Returns whether the batch is accepted. */
    private static boolean check(ByteBuffer batch) {
        boolean isAccepted = succeeds(() -> RawBatches.validate(batch, LIMITS));
        List<LogRecord> records = new ArrayList<>();
        List<LogRecord> filtered = new ArrayList<>();
        // Stored batches of earlier releases were not validated, so the readers get the refused ones too.
        boolean isRead = succeeds(() -> records.addAll(BatchReader.readAll(batch, 0, LIMITS)));
        boolean isFiltered = succeeds(() -> filtered.addAll(
                BatchReader.readAll(BatchFilter.cleaned(batch, delta -> delta == 0, LIMITS), 0, LIMITS)));
        boolean isMeasured = succeeds(() -> BatchReader.memoryBytes(batch, 0, LIMITS));
        if (isAccepted) {
            assertThat(isRead && isFiltered && isMeasured).isTrue();
            assertThat(records).hasSize(BatchHeader.read(batch, 0).recordCount());
            RandomRecords.assertSame(filtered, records.subList(1, records.size()));
            assertKafkaReads(batch, records);
        }
        return isAccepted;
    }

    private static void assertKafkaReads(ByteBuffer batch, List<LogRecord> expected) {
        int offset = 0;
        for (Record record : MemoryRecords.readableRecords(batch.duplicate()).records()) {
            byte[] value = expected.get(offset).value();
            assertThat(record.timestamp()).isEqualTo(expected.get(offset).timestamp());
            assertThat(record.value()).isEqualTo(value == null ? null : ByteBuffer.wrap(value));
            assertThat(record.offset()).isEqualTo(offset++);
        }
        assertThat(offset).isEqualTo(expected.size());
    }

    private static boolean succeeds(Runnable read) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        boolean succeeds = true;
        try {
            read.run();
        } catch (InvalidBatchException e) {
            assertThat(e.code()).isIn(ErrorCode.INVALID_BATCH, ErrorCode.BATCH_EXPANDS_TOO_FAR);
            succeeds = false;
        }
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(MAX_ALLOCATED_BYTES);
        return succeeds;
    }
}
