package io.millrace.client;

import io.millrace.client.cluster.ClusterView;
import io.millrace.member.Progress;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** All partitions of some topics, without a group. Added partitions are read from their start. Nothing is committed. */
final class WholeTopics implements PartitionSource {
    private static final long MAX_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Consumer consumer;
    private final WorkQueue queue;
    private final AddedPartitions added;
    private final long intervalNanos;
    private final LongSupplier nanos;
    private long nextNanos;
    private volatile long lag;

    WholeTopics(
            ClusterView cluster,
            Consumer consumer,
            WorkQueue queue,
            Set<TopicPartition> partitions,
            StartAt start,
            long intervalNanos,
            LongSupplier nanos) {
        this.consumer = consumer;
        this.queue = queue;
        this.added = new AddedPartitions(
                cluster,
                partitions.stream().map(TopicPartition::topic).distinct().toList());
        this.intervalNanos = Math.min(intervalNanos, MAX_INTERVAL_NANOS);
        this.nanos = nanos;
        this.nextNanos = nanos.getAsLong();
        consumer.assign(partitions);
        consumer.seekTo(partitions, start);
        partitions.forEach(this::open);
    }

    private void open(TopicPartition partition) {
        long position = consumer.readTo(partition);
        queue.open(partition, Progress.at(position), position);
    }

    @Override
    public long round() {
        long now = nanos.getAsLong();
        if (now - nextNanos >= 0) {
            nextNanos = now + intervalNanos;
            for (TopicPartition each : added.beside(consumer.assignment())) {
                consumer.add(each);
                open(each);
            }
            lag = consumer.assignment().stream()
                    .mapToLong(each -> Math.max(
                            0,
                            consumer.knownEnd(each)
                                    - queue.progress(each, consumer.readTo(each))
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
