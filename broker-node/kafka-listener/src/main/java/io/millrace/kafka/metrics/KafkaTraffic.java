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
public final class KafkaTraffic {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaTraffic.class);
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
    private final AtomicLong resetLogged;

    public KafkaTraffic(LongSupplier nanos) {
        this.nanos = nanos;
        long longAgo = nanos.getAsLong() - PAUSE_NANOS;
        this.refusedLogged = new AtomicLong(longAgo);
        this.outOfRangeLogged = new AtomicLong(longAgo);
        this.resetLogged = new AtomicLong(longAgo);
    }

    public void publish(Metrics metrics) {
        metrics.counter("millrace.kafka.requests", "Kafka requests received", requests::sum);
        metrics.counter("millrace.kafka.received.bytes", "Bytes received from Kafka clients", received::sum);
        metrics.counter("millrace.kafka.sent.bytes", "Bytes sent to Kafka clients", sent::sum);
        metrics.counter("millrace.kafka.refused", "Kafka requests with an unsupported API or version", refused::sum);
        metrics.counter("millrace.kafka.out.of.range", "Kafka fetches with an offset out of range", outOfRange::sum);
        metrics.counter("millrace.kafka.failed.logins", "Failed authentications of Kafka clients", failedLogins::sum);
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
            LOG.warn("Kafka client {} sent an unsupported request: API key {}, version {}", client, api, version);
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
                    "Kafka client '{}' fetched {} at offset {}, outside the available range {} to {}; the"
                            + " client will apply auto.offset.reset and may skip records",
                    client,
                    partition,
                    offset,
                    start,
                    end);
        }
    }

    /** Records that a group receives the log start instead of the deleted offset to which it was reset. */
    public void resetExpired(String group, String partition, long offset, long start) {
        if (mayLog(resetLogged)) {
            LOG.info(
                    "The offset {} of {}, to which {} was reset, has expired; the group begins at the log start, {}",
                    offset,
                    partition,
                    group,
                    start);
        }
    }

    private boolean mayLog(AtomicLong last) {
        long before = last.get();
        long now = nanos.getAsLong();
        return now - before >= PAUSE_NANOS && last.compareAndSet(before, now);
    }
}
