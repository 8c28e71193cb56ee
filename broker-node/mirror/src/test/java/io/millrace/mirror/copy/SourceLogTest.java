package io.millrace.mirror.copy;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.mirror.source.SourcePartition;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SourceLogTest {
    private final SimulatedSource source = new SimulatedSource(new Random(1), 1);
    private final SourceLog log = new SourceLog(
            source, new PartitionOrigin(SimulatedSource.CLUSTER, null, new SourcePartition(SimulatedSource.TOPIC, 0)));

    @Test
    void aReadOutlastsThrottledResponses() {
        source.partitions.get(0).produce(2);
        source.throttledFetches = 3;

        assertThat(requireNonNull(log.read(0, () -> false)).to()).isEqualTo(2);
    }

    @Test
    void aReadEndsWithoutAFaultIfItsRequestIsHeldBackTooLong() {
        source.throttledFetches = 1;
        AtomicInteger looks = new AtomicInteger();

        assertThat(log.read(0, () -> {
                    source.stalledPolls = 1;
                    return looks.incrementAndGet() > 10;
                }))
                .isNull();
    }
}
