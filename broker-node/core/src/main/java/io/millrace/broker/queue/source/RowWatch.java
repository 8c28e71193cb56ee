package io.millrace.broker.queue.source;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.replication.read.QueueReads;
import io.millrace.replication.state.queue.QueueMark;
import io.millrace.replication.state.queue.QueueOrders;
import io.millrace.replication.state.queue.QueueRecord;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of a queue on a partition from the rows of the index. It does so at the start, and after orders of
 * operators. Waiting rows that do not fit into memory are read later, in pages. Used on the queues' thread.
 */
public final class RowWatch {
    /** The size of a page without a limit. */
    public static final int ALL = Integer.MAX_VALUE;

    private final Place place;
    private final UUID queue;
    private final FeedLog log;
    private final IntSupplier pageSize;
    private final Supplier<Set<Long>> inMemory;
    private QueueOrders orders = QueueMark.NOTHING.orders();
    private boolean isLooking;

    /** The number of orders when the rows were read last. */
    private int seenOrders;

    /** The number of orders that hold messages back, at the last call of {@link #noticeHolds}. */
    private int noticedHolds;

    /** The number of these orders that the feed has applied. */
    private int appliedHolds;

    private long unreadFrom = Long.MAX_VALUE;
    private long unread;
    private int reading;
    private boolean isPaging;

    /** Rises with each read of the whole state, which outdates a page that is being read. */
    private int period;

    /**
     * @param mark null: the queue was removed from the partition
     * @param returned records with a row that are not dead, in offset order, without delayed records that were never
     * delivered, and without the {@link RowWatch#unread() unread} ones
     * @param parked hashes of keys whose records are not to be delivered
     * @param lastOffset the highest offset of the returned records, including the unread ones
     */
    public record Known(@Nullable QueueMark mark, List<QueueRecord> returned, Set<Long> parked, long lastOffset) {}

    /**
     * @param pageSize returns how many waiting rows a read may add to the feed
     * @param inMemory returns a copy of the offsets whose rows would add nothing
     */
    public RowWatch(Place place, UUID queue, FeedLog log, IntSupplier pageSize, Supplier<Set<Long>> inMemory) {
        this.place = place;
        this.queue = queue;
        this.log = log;
        this.pageSize = pageSize;
        this.inMemory = inMemory;
    }

    /** Reads the current state. */
    public void refresh(Consumer<Known> then) {
        seenOrders = place.shard().queues().orders(place.id().topic());
        readState(then);
    }

    /** Checks whether a queue of the topic was rewound, or a key parked. Reads no rows. */
    public void noticeHolds() {
        noticedHolds = place.shard().queues().holds(place.id().topic());
    }

    /** Whether a noticed order may hold back records that are ready in memory. A {@link #look} ends that. */
    public boolean isOutdated() {
        return noticedHolds != appliedHolds;
    }

    /**
     * Reads the current state only if there are new orders of operators. An idle queue reads nothing.
     *
     * @param otherwise called if the orders have not changed this queue on this partition
     */
    public void look(Consumer<Known> then, Runnable otherwise) {
        int ordered = place.shard().queues().orders(place.id().topic());
        if (isLooking || (ordered == seenOrders && !isOutdated())) {
            return;
        }
        isLooking = true;
        seenOrders = ordered;
        int holds = noticedHolds;
        log.read(this::mark, mark -> {
            if (mark != null && mark.orders().revision() != orders.revision()) {
                readState(known -> {
                    isLooking = false;
                    appliedHolds = holds;
                    then.accept(known);
                });
            } else {
                isLooking = false;
                appliedHolds = holds;
                otherwise.run();
            }
        });
    }

    private void readState(Consumer<Known> then) {
        int begun = period;
        readPage(inMemory.get(), this::read, (page, known) -> {
            QueueMark mark = known.mark();
            if (begun != period && mark != null && mark.orders().revision() != orders.revision()) {
                readState(then); // A concurrent read has finished first, and may have seen later orders.
                return;
            }
            if (mark != null) {
                orders = mark.orders();
            }
            period++;
            unreadFrom = page.skippedFrom();
            unread = page.skipped();
            then.accept(known);
        });
    }

    /**
     * Reads the next unread rows, unless that is in progress.
     *
     * @param isInMemory whether the feed has the record at an offset
     */
    public void readOn(LongPredicate isInMemory, Consumer<List<QueueRecord>> then) {
        if (isPaging) {
            return;
        }
        isPaging = true;
        int begun = period;
        long from = unreadFrom;
        readPage(Set.of(), page -> fill(page, from), (page, found) -> {
            isPaging = false;
            if (begun != period) {
                then.accept(List.of());
                return;
            }
            unreadFrom = page.skippedFrom();
            unread -= found.stream()
                    .filter(row -> row.state() == QueueRecord.State.READY && !isInMemory.test(row.offset()))
                    .count();
            then.accept(found);
        });
    }

    private List<QueueRecord> fill(RowPage page, long from) {
        place.shard().queues().atHand(place.id(), queue, from, row -> {
            page.offer(row);
            return page.skipped() == 0;
        });
        return page.rows();
    }

    private <T> void readPage(Set<Long> known, Function<RowPage, T> read, BiConsumer<RowPage, T> then) {
        int size = pageSize.getAsInt();
        int reserved = size == ALL ? 0 : size;
        RowPage page = new RowPage(size, known);
        reading += reserved;
        log.read(() -> read.apply(page), result -> {
            reading -= reserved;
            then.accept(page, result);
        });
    }

    public boolean hasUnread() {
        return unreadFrom != Long.MAX_VALUE;
    }

    /** Returns the offset of the first waiting row that is not read, or {@link Long#MAX_VALUE} if all are. */
    public long unreadFrom() {
        return unreadFrom;
    }

    /** Returns the number of waiting rows that are not read. */
    public long unread() {
        return hasUnread() ? Math.max(0, unread) : 0;
    }

    /** Returns how many rows the reads in progress may add. */
    public int reading() {
        return reading;
    }

    private @Nullable QueueMark mark() {
        return place.shard().queues().mark(place.id(), queue);
    }

    /** Reads the mark first, so that orders that arrive meanwhile are noticed by the next check. */
    private Known read(RowPage page) {
        QueueMark mark = mark();
        QueueReads reads = place.shard().queues();
        reads.atHand(place.id(), queue, 0, row -> {
            page.offer(row);
            return true;
        });
        return new Known(mark, page.rows(), reads.parked(place.id(), queue).keySet(), page.lastOffset());
    }

    /** Returns the last orders of operators that were read. */
    public QueueOrders orders() {
        return orders;
    }
}
