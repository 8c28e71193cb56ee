package io.millrace.kafka.metrics;

import io.millrace.broker.ops.Metrics;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the traffic of Kafka's clients. It also logs, at most once a minute each, what clients may not report: that
 * records were deleted before a client read them, and that a client uses an API that is not served. Thread safe.
 */
public final class Traffic {
    private static final Logger LOG = LoggerFactory.getLogger(Traffic.class);
    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LongAdder requests = new LongAdder();
    private final LongAdder received = new LongAdder();
    private final LongAdder sent = new LongAdder();
    private final LongAdder refused = new LongAdder();
    private final LongAdder outOfRange = new LongAdder();
    private final LongAdder failedLogins = new LongAdder();
    private final LongSupplier nanos;
    private final AtomicLong refusedLogged;
    private final AtomicLong outOfRangeLogged;

    public Traffic(LongSupplier nanos) {
        this.nanos = nanos;
        long longAgo = nanos.getAsLong() - PAUSE_NANOS;
        this.refusedLogged = new AtomicLong(longAgo);
        this.outOfRangeLogged = new AtomicLong(longAgo);
    }

    public void publish(Metrics metrics) {
        metrics.counter("millrace.kafka.requests", "Requests of Kafka clients", requests::sum);
        metrics.counter("millrace.kafka.received.bytes", "Bytes of the requests of Kafka clients", received::sum);
        metrics.counter("millrace.kafka.sent.bytes", "Bytes of the responses to Kafka clients", sent::sum);
        metrics.counter(
                "millrace.kafka.refused", "Requests of Kafka clients for APIs or versions not served", refused::sum);
        metrics.counter(
                "millrace.kafka.out.of.range",
                "Reads of Kafka clients at offsets that a partition does not have",
                outOfRange::sum);
        metrics.counter("millrace.kafka.failed.logins", "Refused logins of Kafka clients", failedLogins::sum);
    }

    public void received(int bytes) {
        requests.increment();
        received.add(bytes);
    }

    public void sent(long bytes) {
        sent.add(bytes);
    }

    public void refused(String client, int api, int version) {
        refused.increment();
        if (mayLog(refusedLogged)) {
            LOG.warn("The Kafka client {} uses API {} in version {}, which is not served", client, api, version);
        }
    }

    public void failedLogin() {
        failedLogins.increment();
    }

    /** Records that a client reads at an offset outside its partition. The client then follows its reset policy. */
    public void outOfRange(String client, String partition, long offset, long start, long end) {
        outOfRange.increment();
        if (mayLog(outOfRangeLogged)) {
            LOG.warn(
                    "The Kafka client '{}' reads {} at offset {}, but the partition has the offsets {} to {}:"
                            + " the client follows its auto.offset.reset and may skip records",
                    client,
                    partition,
                    offset,
                    start,
                    end);
        }
    }

    private boolean mayLog(AtomicLong last) {
        long before = last.get();
        long now = nanos.getAsLong();
        return now - before >= PAUSE_NANOS && last.compareAndSet(before, now);
    }
}
