package io.millrace.client;

import io.millrace.member.Progress;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks finished records for an application that polls. All returned records are finished when the next poll begins,
 * or earlier by a commit. A partition is in use until the listener knows that it has ended. Owned by the consumer's thread.
 */
final class PolledHandling implements Handling {
    private final Map<TopicPartition, Long> finished = new TreeMap<>();
    private final AssignmentNotices notices;

    PolledHandling(AssignmentNotices notices) {
        this.notices = notices;
    }

    @Override
    public void assigned(TopicPartition partition, ClaimedPosition claim) {
        notices.assign(partition, claim);
    }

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
    public void retire(TopicPartition partition) {
        notices.revoke(partition);
    }

    @Override
    public boolean isQuiet(TopicPartition partition) {
        return !notices.isAnnounced(partition);
    }

    @Override
    public Progress progress(TopicPartition partition, long readTo) {
        return Progress.at(Math.min(readTo, finished.getOrDefault(partition, readTo)));
    }

    @Override
    public void drop(TopicPartition partition) {
        finished.remove(partition);
        notices.lose(partition);
    }
}
