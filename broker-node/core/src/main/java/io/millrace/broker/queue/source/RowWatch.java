package io.millrace.broker.queue.source;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.replication.read.QueueReads;
import io.millrace.replication.state.queue.QueueMark;
import io.millrace.replication.state.queue.QueueOrders;
import io.millrace.replication.state.queue.QueueRecord;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of a queue on a partition from the rows of the index. It does so at the start, and after orders of
 * operators. Used on the queues' thread.
 */
public final class RowWatch {
    private final Place place;
    private final UUID queue;
    private final FeedLog log;
    private QueueOrders orders = QueueMark.NOTHING.orders();
    private boolean isLooking;

    /** The number of orders when the rows were read last. */
    private int seenOrders;

    /**
     * @param mark null: the queue was removed from the partition
     * @param returned records with a row that are not dead, in offset order, without delayed records that were never
     * delivered
     * @param parked hashes of keys whose records are not to be delivered
     */
    public record Known(@Nullable QueueMark mark, List<QueueRecord> returned, Set<Long> parked) {}

    public RowWatch(Place place, UUID queue, FeedLog log) {
        this.place = place;
        this.queue = queue;
        this.log = log;
    }

    /** Reads the current state. */
    public void refresh(Consumer<Known> then) {
        seenOrders = place.shard().queues().orders(place.id().topic());
        log.read(this::read, known -> heard(known, then));
    }

    /** Reads the current state only if there are new orders of operators. An idle queue reads nothing. */
    public void look(Consumer<Known> then) {
        int ordered = place.shard().queues().orders(place.id().topic());
        if (isLooking || ordered == seenOrders) {
            return;
        }
        isLooking = true;
        seenOrders = ordered;
        log.read(this::mark, mark -> {
            if (mark != null && mark.orders().revision() != orders.revision()) {
                log.read(this::read, known -> {
                    isLooking = false;
                    heard(known, then);
                });
            } else {
                isLooking = false;
            }
        });
    }

    private void heard(Known known, Consumer<Known> then) {
        QueueMark mark = known.mark();
        if (mark != null) {
            orders = mark.orders();
        }
        then.accept(known);
    }

    private @Nullable QueueMark mark() {
        return place.shard().queues().mark(place.id(), queue);
    }

    /** Reads the mark first, so that orders that arrive meanwhile are noticed by the next check. */
    private Known read() {
        QueueMark mark = mark();
        QueueReads reads = place.shard().queues();
        return new Known(
                mark,
                reads.atHand(place.id(), queue),
                reads.parked(place.id(), queue).keySet());
    }

    /** Returns the last orders of operators that were read. */
    public QueueOrders orders() {
        return orders;
    }
}
