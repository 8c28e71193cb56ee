package io.millrace.broker.queue.admin;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.admin.QueueAdmin.Standing;
import io.millrace.broker.queue.source.RowCounts;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Counts the unfinished messages of each queue on the partitions that this broker leads. Thread safe.
 *
 * @param self id of this broker
 */
public record QueueSizes(QueueAdmin queues, int self) {

    /**
     * The size of a queue on the partitions that are led here.
     *
     * @param pending messages that are not done
     * @param dead dead messages
     * @param heldMillis as {@link RowCounts#heldMillis}
     */
    public record Size(QualifiedName queue, long pending, long dead, long heldMillis) {}

    /**
     * Returns the present sizes. Reads the index only for partitions that have ever had a record, and does not wait for
     * other brokers. It leaves out some queues without messages: see {@link Topic#hasLazyMetrics}.
     */
    public List<Size> look() {
        List<Size> sizes = new ArrayList<>();
        for (Topic topic : queues.partitions().image().topics().withQueues()) {
            List<Integer> written = IntStream.range(0, topic.partitions().size())
                    .filter(number -> isWrittenHere(topic, number))
                    .boxed()
                    .toList();
            if (!written.isEmpty() || !topic.hasLazyMetrics()) {
                topic.queues().values().forEach(queue -> sizes.add(size(new Named(topic, queue), written)));
            }
        }
        return sizes;
    }

    private boolean isWrittenHere(Topic topic, int number) {
        int shard = Partitions.shardOf(topic, number);
        Shard replica = queues.partitions().leader(shard).broker() == self
                ? queues.partitions().replica(shard)
                : null;
        PartitionStatus status = replica == null ? null : replica.partition(new PartitionId(topic.id(), number));
        return status != null && status.logEnd() > 0;
    }

    private Size size(Named queue, List<Integer> numbers) {
        long pending = 0;
        long dead = 0;
        long heldMillis = 0;
        for (int number : numbers) {
            Standing standing = queues.standing(queue, number);
            if (standing.fault() == null) {
                pending += queues.pending(queue, standing);
                dead += standing.mark().counts().dead();
                Place place =
                        new Place(queue.topic(), Partitions.idOf(queue.topic(), number), queues.replica(queue, number));
                heldMillis =
                        Math.max(heldMillis, new RowCounts(place, queue.queue().id()).heldMillis());
            }
        }
        return new Size(queue.qualifiedName(), pending, dead, heldMillis);
    }
}
