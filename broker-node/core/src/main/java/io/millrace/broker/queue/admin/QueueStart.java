package io.millrace.broker.queue.admin;

import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Parallel;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.queue.QueueChange;
import java.util.List;
import java.util.Map;

/** Creates the state of a new queue on the partitions of its topic. Partitions that have it already keep their start. */
record QueueStart(QueueAdmin admin, Topic topic, QueueEntry queue) {
    /** Blocks for up to the deadline. */
    void attach(long deadlineNanos) {
        if (!queue.atStart() && queue.share().startMillis() > 0) {
            attachAt(admin.commands().offsetsAt(topic, queue.share().startMillis(), deadlineNanos), deadlineNanos);
        }
        // As in Kafka, a share group skips open transactions too. Other queues receive them when they commit.
        boolean isAtLogEnd = !queue.atStart()
                && queue.isOfShareGroup()
                && admin.partitions().image().formats() >= Formats.FOURTH;
        admin.onShards(
                topic,
                queue,
                isAtLogEnd ? QueueChange.Attach.at(Long.MAX_VALUE) : new QueueChange.Attach(queue.atStart()),
                deadlineNanos);
    }

    private void attachAt(Map<Integer, Long> offsets, long deadlineNanos) {
        List<OnQueue> commands = offsets.entrySet().stream()
                .map(one -> new OnQueue(topic.id(), one.getKey(), queue.id(), QueueChange.Attach.at(one.getValue())))
                .toList();
        Parallel.each(commands, command -> admin.execute(command, queue.resource(), deadlineNanos))
                .forEach(ItemResult::get);
    }
}
