package io.millrace.broker.fetch;

import io.millrace.broker.ops.Metrics;
import java.util.concurrent.atomic.LongAdder;

/** The counters of fetch sessions. Thread safe. */
public final class FetchStats {
    final LongAdder sessions = new LongAdder();
    final LongAdder incremental = new LongAdder();
    final LongAdder refused = new LongAdder();

    public void publish(Metrics metrics) {
        metrics.gauge("millrace.fetch.sessions", "Open fetch sessions", sessions::sum);
        metrics.counter("millrace.fetch.incremental", "Incremental fetch requests", incremental::sum);
        metrics.counter("millrace.fetch.sessions.refused", "Fetch requests whose session got no memory", refused::sum);
    }
}
