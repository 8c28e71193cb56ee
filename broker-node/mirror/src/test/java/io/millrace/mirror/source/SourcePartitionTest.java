package io.millrace.mirror.source;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SourcePartitionTest {
    @Test
    void thePartitionsOfNumberedTopicsHaveDifferentHashCodes() {
        long codes = IntStream.range(0, 10_000)
                .map(i -> new SourcePartition("orders-" + i / 100, i % 100).hashCode())
                .distinct()
                .count();
        assertThat(codes).isEqualTo(10_000);
    }
}
