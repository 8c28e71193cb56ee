package io.millrace.broker.queue.admin;

import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.SelectedTopics;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.error.FaultException;
import io.millrace.replication.read.QueueReads;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.queue.DeletedMessages;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueRecord;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the dead and released messages of share groups after retention has deleted their records. They count as
 * expired. The leader of each partition writes the removal, so replicas of all releases apply the same change. Used by
 * one thread; blocks.
 */
public final class ShareRetention {
    private static final Logger LOG = LoggerFactory.getLogger(ShareRetention.class);
    private static final int ROWS_AT_ONCE = 2_000;
    private static final long WRITE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Partitions partitions;
    private final LongSupplier nanos;
    private final SelectedTopics shared =
            new SelectedTopics(topic -> !queuesOf(topic).isEmpty());

    public ShareRetention(Partitions partitions, LongSupplier nanos) {
        this.partitions = partitions;
        this.nanos = nanos;
    }

    private static List<UUID> queuesOf(Topic topic) {
        return topic.queues().values().stream()
                .filter(queue -> queue.isActive() && queue.isOfShareGroup())
                .map(QueueEntry::id)
                .toList();
    }

    /** Checks the partitions that this broker leads. A partition with a fault is left for the next call. */
    public void run() {
        for (Topic topic : shared.in(partitions.image().topics())) {
            List<UUID> queues = queuesOf(topic);
            for (int number = 0; number < topic.partitions().size(); number++) {
                try {
                    Place place = partitions.place(topic, number);
                    queues.forEach(queue -> trim(place, queue));
                } catch (FaultException e) {
                    LOG.trace("Skipped the share groups of {}: {}", e.fault().resource(), e.getMessage());
                }
            }
        }
    }

    private void trim(Place place, UUID queue) {
        long logStart = new RecordSource(place, queue).logStart();
        if (logStart == 0) {
            return;
        }
        QueueReads rows = place.shard().queues();
        remove(
                place,
                queue,
                logStart,
                limit -> rows.dead(place.id(), queue, 0, limit),
                offsets -> new QueueChange.Forget(offsets, true));
        remove(place, queue, logStart, limit -> rows.goingOn(place.id(), queue, 0, limit), DeletedMessages::expiry);
    }

    /** @param first returns up to a number of rows, the lowest offsets first */
    private void remove(
            Place place,
            UUID queue,
            long logStart,
            IntFunction<List<QueueRecord>> first,
            Function<List<Long>, QueueChange> removal) {
        while (first.apply(1).stream().anyMatch(row -> row.offset() < logStart)) {
            List<Long> offsets = first.apply(ROWS_AT_ONCE).stream()
                    .map(QueueRecord::offset)
                    .filter(offset -> offset < logStart)
                    .toList();
            long deadline = nanos.getAsLong() + WRITE_NANOS;
            var written = place.shard().execute(new OnQueue(place.id(), queue, removal.apply(offsets)), deadline);
            var _ = Waiting.await(written, place.resource(), deadline, nanos).orThrow(place.resource());
        }
    }
}
