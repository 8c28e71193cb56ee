package io.millrace.client;

import io.millrace.client.cluster.ClusterView;
import io.millrace.member.Progress;
import io.millrace.replay.Splits;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** All partitions of some topics, without a group. Added partitions are read from their start, once their parents have been processed up to the split. Nothing is committed. */
final class WholeTopics implements PartitionSource {
    private static final long MAX_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long PARENT_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final Consumer consumer;
    private final WorkQueue queue;
    private final AddedPartitions added;
    private final long intervalNanos;
    private final LongSupplier nanos;
    /** The partitions that wait for a parent, with the splits of their topics. */
    private final Map<TopicPartition, Splits> waiting = new HashMap<>();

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
        Splits splits = consumer.splits(partition.topic());
        if (splits.of(partition.partition()) != null) {
            waiting.put(partition, splits);
            consumer.suspend(partition, true);
        }
    }

    private void beginChildren() {
        Set<TopicPartition> assigned = consumer.assignment();
        Map.copyOf(waiting).forEach((child, splits) -> {
            Splits.Split awaited = splits.awaited(child.partition(), split -> {
                TopicPartition parent = new TopicPartition(child.topic(), split.parent());
                return !assigned.contains(parent)
                        || queue.progress(parent, consumer.readTo(parent)).position() >= split.offset();
            });
            if (awaited == null) {
                waiting.remove(child);
                consumer.suspend(child, false);
            }
        });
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
        if (waiting.isEmpty()) {
            return nextNanos - now;
        }
        beginChildren();
        return Math.min(nextNanos - now, PARENT_CHECK_NANOS);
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
