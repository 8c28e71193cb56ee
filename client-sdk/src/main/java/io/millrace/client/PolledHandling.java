package io.millrace.client;

import io.millrace.client.lanes.Progress;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks finished records for an application that polls. All returned records are finished when the next poll begins,
 * or earlier by a commit. Owned by the consumer's thread.
 */
final class PolledHandling implements Handling {
    private final Map<TopicPartition, Long> finished = new TreeMap<>();

    @Override
    public void open(TopicPartition partition, Progress from, long readFrom) {
        finished.put(partition, readFrom);
    }

    /** Marks the records below this position as finished, and no others. */
    void finish(TopicPartition partition, long position) {
        finished.computeIfPresent(partition, (any, before) -> position);
    }

    @Override
    public void ownedUntil(TopicPartition partition, long nanos) {}

    @Override
    public void retire(TopicPartition partition) {}

    @Override
    public boolean isQuiet(TopicPartition partition) {
        return true;
    }

    @Override
    public Progress progress(TopicPartition partition, long readTo) {
        return Progress.at(Math.min(readTo, finished.getOrDefault(partition, readTo)));
    }

    @Override
    public void drop(TopicPartition partition) {
        finished.remove(partition);
    }
}
