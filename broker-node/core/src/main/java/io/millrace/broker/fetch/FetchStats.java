package io.millrace.broker.fetch;

import io.millrace.broker.ops.Metrics;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/** The counters of fetch sessions and of reads from followers. Thread safe. */
public final class FetchStats {
    final LongAdder sessions = new LongAdder();
    final LongAdder refused = new LongAdder();
    final LongAdder followerBytes = new LongAdder();
    final LongAdder redirects = new LongAdder();

    private final LongAdder incrementalKafka = new LongAdder();
    private final LongAdder incrementalGrpc = new LongAdder();

    public void countIncrementalKafka() {
        incrementalKafka.increment();
    }

    public void countIncrementalGrpc() {
        incrementalGrpc.increment();
    }

    public void publish(Metrics metrics) {
        metrics.gauge("millrace.fetch.sessions", "Open fetch sessions", sessions::sum);
        Map.of("kafka", incrementalKafka, "grpc", incrementalGrpc)
                .forEach((protocol, count) -> metrics.counter(
                        "millrace.fetch.incremental", "Incremental fetch requests", "protocol", protocol, count::sum));
        metrics.counter(
                "millrace.fetch.sessions.refused",
                "Fetch requests served without a session for lack of memory",
                refused::sum);
        metrics.counter(
                "millrace.fetch.follower.bytes",
                "Bytes of record batches that this broker served as a follower",
                followerBytes::sum);
        metrics.counter(
                "millrace.fetch.redirects",
                "Times that this broker sent the consumer of a partition to a follower",
                redirects::sum);
    }
}
