package io.millrace.client.lanes;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.Seeds;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;

class UnfinishedOffsetsTest {
    @Seeds(20)
    void equalsASortedMap(long seed) {
        Random random = new Random(seed);
        UnfinishedOffsets offsets = new UnfinishedOffsets();
        TreeMap<Long, ByteBuffer> expected = new TreeMap<>();
        for (long step = 1; step <= 15_000; step++) {
            // The set grows beyond the capacity that it keeps, and then shrinks.
            boolean adds = expected.isEmpty() || random.nextInt(10) < (step < 3_000 ? 8 : 3);
            long offset = random.nextInt(5) == 0 ? random.nextLong(step) : adds ? step : expected.firstKey();
            if (adds) {
                ByteBuffer key = ByteBuffer.allocate(Long.BYTES).putLong(0, step);
                offsets.put(offset, key);
                expected.put(offset, key);
            } else {
                assertThat(offsets.remove(offset)).isEqualTo(expected.remove(offset) != null);
            }
            if (step % 1_000 == 0) {
                assertThat(offsets.toList()).isEqualTo(List.copyOf(expected.keySet()));
                offsets.forEach((each, key) -> assertThat(key).isSameAs(expected.get(each)));
            }
        }
    }
}
