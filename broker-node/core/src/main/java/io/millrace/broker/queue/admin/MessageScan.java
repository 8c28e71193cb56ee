package io.millrace.broker.queue.admin;

import com.google.common.collect.Lists;
import com.google.common.primitives.Longs;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.source.FoundRecords;
import io.millrace.broker.queue.source.Loaded;
import io.millrace.broker.queue.source.ReadMemory;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.broker.queue.source.RowCounts;
import io.millrace.broker.queue.worker.UnackedMessage;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueMark;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.RecordFacts;
import io.millrace.storage.index.ExtentRow;
import io.millrace.v1.MessageView;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Finds the messages of a queue in one state, on one partition. It combines the leases at its start with the current rows
 * and log, and changes none of them. For one thread; blocks for up to its deadline.
 */
public final class MessageScan {
    private static final int STEP_MESSAGES = 1_000;

    private final QueueCore core;
    private final Named queue;
    private final Place place;
    private final RecordSource source;
    private final MessageView view;
    private final long deadlineNanos;
    private final NavigableMap<Long, UnackedMessage> unacked = new TreeMap<>();

    /**
     * The messages of a range of offsets, in order.
     *
     * @param next the end of the range; {@link Long#MAX_VALUE}: no message follows
     */
    public record Step(List<QueueRecord> messages, long next) {
        private static Step of(List<QueueRecord> rows) {
            return new Step(
                    rows,
                    rows.size() < STEP_MESSAGES
                            ? Long.MAX_VALUE
                            : rows.get(rows.size() - 1).offset() + 1);
        }

        /** Returns the messages of the range that both steps cover. The state in the other step takes precedence. */
        private Step merge(Step other) {
            NavigableMap<Long, QueueRecord> all = new TreeMap<>();
            messages.forEach(one -> all.put(one.offset(), one));
            other.messages.forEach(one -> all.put(one.offset(), one));
            long end = Math.min(next, other.next);
            return new Step(List.copyOf(all.headMap(end).values()), end).first(STEP_MESSAGES);
        }

        /** Leaves the messages after the first ones to the next step. */
        public Step first(int count) {
            return count < messages.size()
                    ? new Step(messages.subList(0, count), messages.get(count).offset())
                    : this;
        }

        /** Leaves the messages whose records did not fit into a read to the next step. */
        public Step within(RecordSource.Selected read) {
            return first((int)
                    messages.stream().filter(one -> one.offset() < read.end()).count());
        }
    }

    private MessageScan(QueueCore core, Named queue, Place place, MessageView view, long deadlineNanos) {
        this.core = core;
        this.queue = queue;
        this.place = place;
        this.source = new RecordSource(place, queue.queue().id());
        this.view = view;
        this.deadlineNanos = deadlineNanos;
    }

    /** Scans a partition that this broker leads. Faults: UNKNOWN_PARTITION, NOT_LEADER, QUEUE_NOT_READY. */
    public static MessageScan atLeader(
            QueueCore core, Named queue, int partition, MessageView view, long deadlineNanos) {
        Place place = core.admin().partitions().place(queue.topic(), partition);
        MessageScan scan = new MessageScan(core, queue, place, view, deadlineNanos);
        if (view != MessageView.VIEW_DEAD) {
            Waiting.await(
                            core.dispatch().unacked(place, queue.queue().id()),
                            place.resource(),
                            deadlineNanos,
                            core.admin().nanos())
                    .forEach(one -> scan.unacked.put(one.offset(), one));
        }
        return scan;
    }

    /**
     * Scans the rows of this broker's replica, which needs no leader. Faults: UNKNOWN_PARTITION, SHARD_UNAVAILABLE.
     *
     * @param isDead true: dead messages; false: those with a row that are still to be delivered or settled
     */
    public static MessageScan ofRows(QueueCore core, Named queue, int partition, boolean isDead, long deadlineNanos) {
        Shard replica = core.admin().replica(queue, partition);
        return new MessageScan(
                core,
                queue,
                new Place(queue.topic(), Partitions.idOf(queue.topic(), partition), replica),
                isDead ? MessageView.VIEW_DEAD : MessageView.MESSAGE_VIEW_UNSPECIFIED,
                deadlineNanos);
    }

    public Place place() {
        return place;
    }

    /** Returns the leases by offset. Empty for a scan of rows or of dead messages. */
    public Map<Long, UnackedMessage> unacked() {
        return Collections.unmodifiableMap(unacked);
    }

    /** Scans a bounded range from an offset on. The times of the messages are dates, not shard times. */
    public Step step(long from) {
        Step step = find(from);
        return new Step(
                step.messages().stream()
                        .map(one -> one.dated(place.shard().time()::date))
                        .toList(),
                step.next());
    }

    private Step find(long from) {
        return switch (view) {
            case VIEW_DEAD -> deadRows(from);
            case VIEW_UNACKED -> leases(from);
            case VIEW_READY, VIEW_DELAYED -> loadWaiting(from);
            // The dead rows are read last, so a message that is rejected meanwhile is not missed.
            case VIEW_ALL -> loadWaiting(from).merge(leases(from)).merge(deadRows(from));
            default -> pendingRows(from);
        };
    }

    private Step deadRows(long from) {
        return Step.of(place.shard().queues().dead(place.id(), source.queue(), from, STEP_MESSAGES));
    }

    private Step leases(long from) {
        return Step.of(unacked.tailMap(from).values().stream()
                .limit(STEP_MESSAGES)
                .map(this::leased)
                .toList());
    }

    private Step loadWaiting(long from) {
        try (Loaded<Step> loaded = load(memory -> waiting(from, memory))) {
            return loaded.value();
        }
    }

    private Step pendingRows(long from) {
        return Step.of(place.shard().queues().goingOn(place.id(), source.queue(), from, STEP_MESSAGES));
    }

    /** Loads the records of the first messages, as far as the memory of one read allows. */
    public Loaded<RecordSource.Selected> records(Caller caller, List<QueueRecord> messages) {
        return load(recordRead(caller, messages));
    }

    /** As {@link #records}, without blocking and without a deadline. */
    public CompletableFuture<Loaded<RecordSource.Selected>> recordsAsync(Caller caller, List<QueueRecord> messages) {
        return core.loader().load(place.resource(), recordRead(caller, messages));
    }

    private Function<ReadMemory, RecordSource.Selected> recordRead(Caller caller, List<QueueRecord> messages) {
        caller.require(Operation.READ, Resource.queue(queue.queue().name()));
        QueueAdmin.checkDraining(caller, Operation.READ, queue);
        TreeSet<Long> offsets = new TreeSet<>(Lists.transform(messages, QueueRecord::offset));
        return memory -> view == MessageView.VIEW_DEAD ? source.getDead(offsets, memory) : source.get(offsets, memory);
    }

    /** Returns the offsets whose records were trimmed, compacted or erased. It reads only extents that have holes. */
    Set<Long> deleted(List<Long> offsets) {
        Set<Long> deleted = new HashSet<>();
        TreeSet<Long> unread = new TreeSet<>(offsets);
        unread.removeIf(this::isInFullExtent);
        while (!unread.isEmpty()) {
            try (Loaded<RecordSource.Selected> loaded = load(memory -> source.getDead(unread, memory))) {
                unread.stream().filter(loaded.value()::isDeleted).forEach(deleted::add);
                unread.headSet(loaded.value().end()).clear();
            }
        }
        return deleted;
    }

    private boolean isInFullExtent(long offset) {
        ExtentRow extent = place.shard().queues().extent(place.id(), offset);
        return extent != null
                && offset >= Math.max(extent.baseOffset(), source.logStart())
                && extent.records() == extent.lastOffset() - extent.baseOffset() + 1;
    }

    private <T> Loaded<T> load(Function<ReadMemory, T> read) {
        return core.loader()
                .await(place.resource(), read, deadlineNanos, core.admin().nanos());
    }

    private long nowMicros() {
        return TimeUnit.MILLISECONDS.toMicros(place.shard().time().nowMillis());
    }

    private QueueRecord leased(UnackedMessage lease) {
        long sinceMicros = nowMicros() - TimeUnit.MILLISECONDS.toMicros(lease.ageMillis());
        return new QueueRecord(
                lease.offset(),
                QueueRecord.State.LEASED,
                lease.attempt(),
                lease.failures(),
                0,
                null,
                lease.reason(),
                RecordFacts.NONE,
                sinceMicros);
    }

    /** Returns the messages that need no row. One step lies either before, within or after the range of a rewind. */
    private Step inLog(long from, ReadMemory memory) {
        QueueChange.Range rewind = rewind();
        long start = Math.max(from, new RowCounts(place, source.queue()).firstWithoutRow());
        boolean isRewindAhead = from < rewind.to();
        if (isRewindAhead && start >= rewind.from()) {
            return inRewind(Math.max(from, rewind.from()), rewind.to(), memory);
        }
        FoundRecords read = source.next(start, queue.policy().settings(), memory);
        long end =
                Math.min(read.isLast() ? Long.MAX_VALUE : read.next(), isRewindAhead ? rewind.from() : Long.MAX_VALUE);
        return new Step(List.copyOf(messages(read).headMap(end).values()), end);
    }

    /** Returns the messages of the range that a rewind has yet to deliver again, except for the dead ones. */
    private Step inRewind(long from, long to, ReadMemory memory) {
        FoundRecords read = source.read(from, STEP_MESSAGES, queue.policy().settings(), memory);
        NavigableMap<Long, QueueRecord> found = messages(read);
        Step dead = deadRows(from);
        dead.messages().forEach(row -> found.remove(row.offset()));
        long end = Longs.min(to, dead.next(), read.next() > from ? read.next() : to);
        return new Step(List.copyOf(found.headMap(end).values()), end);
    }

    private static NavigableMap<Long, QueueRecord> messages(FoundRecords read) {
        NavigableMap<Long, QueueRecord> found = new TreeMap<>();
        read.forEachUnsettled((offset, terms, record) -> found.put(
                offset, QueueRecord.delayed(new QueueChange.Delayed(offset, terms.dueMicros(), terms.facts()), 0)));
        return found;
    }

    /** Returns the offsets that a rewind has yet to deliver again. */
    QueueChange.Range rewind() {
        QueueMark mark = place.shard().queues().mark(place.id(), source.queue());
        return mark == null ? QueueChange.Range.EMPTY : mark.orders().again();
    }

    /** Merges the messages that have a row with those that are only in the log. */
    private Step waiting(long from, ReadMemory memory) {
        Step inLog = inLog(from, memory);
        NavigableMap<Long, QueueRecord> found = new TreeMap<>();
        inLog.messages().forEach(one -> found.put(one.offset(), one));
        // The rows are read last, so a message that gets one meanwhile is not missed.
        Step rows = pendingRows(from);
        rows.messages().forEach(row -> found.put(row.offset(), row));
        long end = Math.min(rows.next(), inLog.next());
        long now = nowMicros();
        Step step = Step.of(found.headMap(end).values().stream()
                .filter(one -> !unacked.containsKey(one.offset()))
                .filter(one ->
                        view == MessageView.VIEW_ALL || (one.dueMicros() > now) == (view == MessageView.VIEW_DELAYED))
                .limit(STEP_MESSAGES)
                .toList());
        return new Step(step.messages(), Math.min(step.next(), end));
    }
}
