package io.millrace.broker.fetch;

import io.millrace.broker.ops.Metrics;
import io.millrace.broker.ops.TopicBytes;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/** The counters of fetch sessions, of reads from followers, and of the bytes of each topic. Thread safe. */
public final class FetchStats {
    final LongAdder sessions = new LongAdder();
    final LongAdder refused = new LongAdder();
    final LongAdder followerBytes = new LongAdder();
    final LongAdder redirects = new LongAdder();

    private final TopicBytes readBytes = new TopicBytes();
    private final LongAdder incrementalKafka = new LongAdder();
    private final LongAdder incrementalGrpc = new LongAdder();

    /** Returns the bytes that were read for clients. */
    public TopicBytes readBytes() {
        return readBytes;
    }

    void countRead(FetchResult result) {
        for (FetchAnswer answer : result.answers()) {
            if (answer instanceof FetchAnswer.Records records
                    && records.batches().hasRemaining()) {
                readBytes.add(records.status().id().topic(), records.batches().remaining());
            }
        }
    }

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
