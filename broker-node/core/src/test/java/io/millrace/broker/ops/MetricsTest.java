package io.millrace.broker.ops;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.WeakReference;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class MetricsTest {
    /** The registry holds what it reads counters from weakly: a function that nobody else holds must not be it. */
    @Test
    void aCounterGoesOnAfterACollectionOfGarbage() {
        try (Metrics metrics = new Metrics()) {
            AtomicLong figure = new AtomicLong(1);
            metrics.counter("millrace.test", "A figure.", figure::get);
            assertThat(metrics.scrape()).contains("millrace_test_total 1.0");
            collectGarbage();
            figure.set(2);
            assertThat(metrics.scrape()).contains("millrace_test_total 2.0");
        }
    }

    private static void collectGarbage() {
        WeakReference<Object> gone = new WeakReference<>(new Object());
        Awaitility.await().until(() -> {
            System.gc();
            return gone.get() == null;
        });
    }
}
