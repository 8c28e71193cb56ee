package io.millrace.it.faults.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.faults.testbed.BufferLeaks;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.testing.DiskUse;
import java.io.UncheckedIOException;

/** Without clients, no buffer memory stays reserved, and no Netty buffer was lost. No data directory exceeds 1 GiB. */
public record NoLeaks() implements Check {
    private static final long MAX_DISK_BYTES = 1L << 30;

    @Override
    public String verify(Round round) {
        ForkedCluster cluster = round.testbed().cluster();
        long largest = 0;
        for (int broker : cluster.ids()) {
            Waits.eventually("the release of broker " + broker + "'s memory")
                    .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                    .untilAsserted(() -> assertThat(cluster.metrics(broker).values("millrace_inflight_bytes"))
                            .isNotEmpty()
                            .allSatisfy(
                                    (pool, bytes) -> assertThat(bytes).as(pool).isZero()));
            BufferLeaks.assertNone(cluster.pid(broker), () -> requestMetrics(cluster, broker), cluster.log(broker));
            largest = Math.max(largest, DiskUse.of(cluster.data(broker), file -> true));
        }
        assertThat(largest).as("the largest data directory").isLessThan(MAX_DISK_BYTES);
        return "the largest data directory has " + (largest >> 20) + " MiB";
    }

    private static void requestMetrics(ForkedCluster cluster, int broker) {
        Waits.eventually("the metrics of broker " + broker)
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .untilAsserted(() -> cluster.metrics(broker));
    }
}
