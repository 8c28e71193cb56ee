package io.millrace.client;

import io.millrace.client.lanes.Progress;
import java.util.Set;

/** Partitions without a group: they never change, and nothing is committed. */
final class FixedAllotment implements PartitionSource {
    private final Consumer consumer;
    private final WorkQueue queue;
    private final long intervalNanos;
    private final java.util.function.LongSupplier nanos;
    private long nextNanos;
    private volatile long lag;

    FixedAllotment(
            Consumer consumer,
            WorkQueue queue,
            Set<TopicPartition> partitions,
            StartAt start,
            long intervalNanos,
            java.util.function.LongSupplier nanos) {
        this.consumer = consumer;
        this.queue = queue;
        this.intervalNanos = intervalNanos;
        this.nanos = nanos;
        this.nextNanos = nanos.getAsLong();
        consumer.assign(partitions);
        consumer.seekTo(partitions, start);
        for (TopicPartition each : partitions) {
            long position = consumer.position(each);
            queue.open(each, Progress.at(position), position);
        }
    }

    @Override
    public long round() {
        long now = nanos.getAsLong();
        if (now - nextNanos >= 0) {
            nextNanos = now + intervalNanos;
            lag = consumer.assignment().stream()
                    .mapToLong(each -> Math.max(
                            0,
                            consumer.knownEnd(each)
                                    - queue.progress(each, consumer.position(each))
                                            .position()))
                    .sum();
        }
        return nextNanos - now;
    }

    @Override
    public boolean isSettled(MillraceException failure) {
        return false;
    }

    @Override
    public void finish() {}

    @Override
    public long lag() {
        return lag;
    }
}
