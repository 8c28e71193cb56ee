package io.millrace.kafka.metrics;

import io.millrace.broker.ops.Metrics;
import java.util.concurrent.atomic.LongAdder;

/** Counts the completed rebalances of groups, and their time. Thread safe. */
public final class Rebalances {
    private final LongAdder count = new LongAdder();
    private final LongAdder nanos = new LongAdder();

    public void publish(Metrics metrics) {
        metrics.counter("millrace.kafka.rebalances", "Completed rebalances of Kafka consumer groups", count::sum);
        metrics.seconds(
                "millrace.kafka.rebalance.seconds",
                "Total rebalance time, from the first membership change until all partitions were assigned",
                nanos::sum);
    }

    public void completed(long elapsedNanos) {
        count.increment();
        nanos.add(elapsedNanos);
    }
}
