package io.millrace.broker.queue;

import io.millrace.broker.metadata.image.QueueLimits;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.queue.source.RowWatch;
import io.millrace.broker.queue.source.StrictQueues;
import io.millrace.broker.queue.state.Backlog;
import io.millrace.broker.queue.state.Job;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.state.queue.QueueChange.Cause;
import java.util.List;

/**
 * Discards records that have expired, and those that exceed the queue's length limit on a partition. Runs on the
 * queues' thread.
 */
record QueueLimitEnforcer(
        LiveQueue queue, Place place, RowWatch rows, KnownRecords known, LogScan scan, QueueWriter writer) {
    QueueLimitEnforcer {
        if (StrictQueues.areOn(place.topic())) {
            known.backlog().strict();
        }
    }

    void expire(long now) {
        retire(Cause.TIME_OVER, known.backlog().expired(now));
    }

    /**
     * Discards undelivered records beyond the number that the queue keeps of a partition.
     *
     * @param isReadAhead no more records are read for now, though there may be more
     */
    void shorten(boolean isReadAhead) {
        QueueLimits limits = queue.settings().limits();
        // Below these offsets it is not known yet how many records are settled.
        if (!limits.isLengthSet()
                || scan.isCatchingUp()
                || scan.cursor() < rows.orders().purgedTo()) {
            return;
        }
        PartitionStatus status = place.shard().partition(place.id());
        if (status == null) {
            return; // its topic is being deleted
        }
        // Use one status for both the number of unread records and whether there are any: the queue is notified of new
        // records a moment later.
        long unread = status.logEnd() - scan.cursor();
        Backlog backlog = known.backlog();
        long waiting = backlog.untouched() + unread;
        long surplus = waiting - limits.length(status.records(), status.bytes());
        long surplusBytes = 0;
        if (StrictQueues.areOn(place.topic())) {
            int wanted = queue.deliverable();
            surplus = limits.maxMessages() == 0 ? 0 : waiting - wanted - limits.maxMessages();
            surplusBytes = limits.maxBytes() == 0 || wanted > 0 ? 0 : backlog.untouchedBytes() - limits.maxBytes();
        }
        // Unread records may be less urgent than the urgent ones in memory.
        retire(Cause.TOO_MANY, backlog.shorten(surplus, surplusBytes, unread == 0 || isReadAhead));
    }

    /** Removes records from memory, and then writes to the log that they are discarded. */
    private void retire(Cause cause, List<Job> jobs) {
        jobs.forEach(job -> known.forgotten(job.offset()));
        if (!jobs.isEmpty()) {
            writer.retire(cause, jobs);
        }
    }
}
