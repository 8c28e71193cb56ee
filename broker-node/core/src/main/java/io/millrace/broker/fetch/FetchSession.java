package io.millrace.broker.fetch;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.error.FaultException;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.PartitionWatch;
import io.millrace.replication.shard.Shard;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that a client reads, with their watches. A fetch visits only the <em>active</em> ones. A partition
 * becomes idle when a read has checked it and found no records. It becomes active again when its watch fires, the client
 * changes its part, or anything else that the checks depend on has changed.
 *
 * <p>A session that is not kept serves one fetch. Thread safe. Watches run on apply threads, and take no lock.
 */
final class FetchSession {
    /** The heap of an entry with its part, status and watch, without names. */
    private static final int ENTRY_BYTES = 640;

    private final Queue<Entry> signalled = new ConcurrentLinkedQueue<>();
    private final boolean isKept;
    private volatile @Nullable Runnable onChange;

    // The session's lock guards the other fields, and those of the entries.

    /** By partition. If the session is not kept, they are by index, since a request may repeat a partition. */
    private final Map<Object, Entry> entries = new HashMap<>();

    /** In the order of the next read. */
    private final Set<Entry> active = new LinkedHashSet<>();

    private final Map<Shard, PartChecks.ShardState> shards = new HashMap<>();
    private PartChecks checks;
    private PartChecks.@Nullable Rights rights;

    /** Orders activations and visits. */
    private long clock;

    private boolean hasFences;
    private boolean isClosed;
    private long bytes;

    /** A partition of the session. Compared by identity. */
    private final class Entry {
        private final AtomicBoolean isSignalled = new AtomicBoolean();
        private FetchQuery.Part part;

        /** The index of the part in the last full request. */
        private int index;

        private long activatedAt;
        private @Nullable PartitionWatch watch;

        /** Whether the watch is known to be in the partition's current shard. */
        private boolean isWatched;

        /** The status that the client knows; null if it knows none, or has received an error since. */
        private @Nullable PartitionStatus reported;

        private Entry(FetchQuery.Part part) {
            this.part = part;
        }

        private void signal() {
            if (isSignalled.compareAndSet(false, true)) {
                signalled.add(this);
            }
            Runnable waiting = onChange;
            if (waiting != null) {
                waiting.run();
            }
        }

        private void unwatch() {
            isWatched = false;
            if (watch != null) {
                watch.close();
                watch = null;
            }
        }
    }

    /** The active partitions at one moment. */
    static final class Visit {
        private final List<Entry> entries;
        private final List<FetchQuery.Part> parts;
        private final long time;

        private Visit(List<Entry> entries, long time) {
            this.entries = entries;
            this.parts = entries.stream().map(entry -> entry.part).toList();
            this.time = time;
        }

        List<FetchQuery.Part> parts() {
            return parts;
        }
    }

    FetchSession(PartChecks checks, boolean isKept) {
        this.checks = checks;
        this.isKept = isKept;
    }

    boolean isKept() {
        return isKept;
    }

    /** Returns the memory that a part takes in a session. */
    static long bytes(FetchQuery.Part part) {
        FetchQuery.Fence fence = part.fence();
        return ENTRY_BYTES
                + 2L
                        * (part.topic().length()
                                + (fence == null ? 0 : fence.group().length()));
    }

    synchronized long bytes() {
        return bytes;
    }

    synchronized int size() {
        return entries.size();
    }

    /**
     * Replaces the partitions by those of a full request. An unchanged part stays idle.
     *
     * @param first the index of the part to add first
     * @return false if the request repeats a partition, which makes a kept session unusable
     */
    synchronized boolean replace(PartChecks next, List<FetchQuery.Part> parts, int first) {
        use(next);
        entries.values().forEach(entry -> entry.index = -1);
        for (int turn = 0; turn < parts.size(); turn++) {
            int index = (first + turn) % parts.size();
            FetchQuery.Part part = parts.get(index);
            put(isKept ? part.key() : index, part).index = index;
        }
        for (Iterator<Entry> all = entries.values().iterator(); all.hasNext(); ) {
            Entry entry = all.next();
            if (entry.index < 0) {
                all.remove();
                discard(entry);
            }
        }
        return entries.size() == parts.size();
    }

    /** Applies an incremental request. As in Kafka, a partition that is in both lists is removed. */
    synchronized void update(PartChecks next, List<FetchQuery.Part> changed, List<FetchQuery.Key> forgotten) {
        use(next);
        changed.forEach(part -> put(part.key(), part));
        for (FetchQuery.Key key : forgotten) {
            Entry entry = entries.remove(key);
            if (entry != null) {
                discard(entry);
            }
        }
    }

    private void use(PartChecks next) {
        if (!next.equals(checks)) {
            checks = next;
            rights = null;
        }
    }

    private Entry put(Object key, FetchQuery.Part part) {
        Entry entry = entries.get(key);
        if (entry == null) {
            entry = new Entry(part);
            entries.put(key, entry);
        } else if (entry.part.equals(part)) {
            return entry;
        } else {
            bytes -= bytes(entry.part);
            if (entry.part.slot() != part.slot()) {
                entry.reported = null;
            }
            entry.part = part;
        }
        bytes += bytes(part);
        hasFences |= part.fence() != null;
        activate(entry);
        return entry;
    }

    private void discard(Entry entry) {
        bytes -= bytes(entry.part);
        active.remove(entry);
        entry.unwatch();
    }

    private void activate(Entry entry) {
        entry.activatedAt = ++clock;
        active.add(entry);
    }

    /** Activates the partitions that may have changed. The cost does not depend on the number of the others. */
    private void refresh() {
        for (Entry entry = signalled.poll(); entry != null; entry = signalled.poll()) {
            entry.isSignalled.set(false);
            if (entry.watch != null) {
                activate(entry);
            }
        }
        boolean isValid = rights != null && checks.hasStill(rights);
        for (Map.Entry<Shard, PartChecks.ShardState> shard : shards.entrySet()) {
            isValid &= shard.getValue().equals(checks.state(shard.getKey(), hasFences));
        }
        if (!isValid) {
            rights = checks.rights();
            shards.clear();
            for (Entry entry : entries.values()) {
                entry.isWatched = false;
                activate(entry);
            }
        }
    }

    synchronized int activeCount() {
        refresh();
        return active.size();
    }

    synchronized Visit visit() {
        refresh();
        return new Visit(List.copyOf(active), clock);
    }

    /** Sets the task that a watch runs; null: none. It must not block. */
    void onChange(@Nullable Runnable task) {
        onChange = task;
    }

    /** Watches all partitions. False: one of them cannot be watched, so a fetch must not wait. */
    synchronized boolean watch() {
        refresh();
        boolean isComplete = !isClosed;
        for (Entry entry : active) {
            if (!entry.isWatched && !isClosed) {
                entry.unwatch();
                entry.activatedAt = ++clock;
                try {
                    Place place = checks.place(entry.part);
                    shards.computeIfAbsent(place.shard(), shard -> checks.state(shard, hasFences));
                    entry.watch = place.shard().watch(place.id(), entry::signal);
                    entry.isWatched = true;
                } catch (FaultException e) {
                    isComplete = false; // the read returns the fault
                }
            }
        }
        return isComplete;
    }

    /** Takes the read of a visit, and returns the answers to all parts of the full request, in its order. */
    synchronized FetchResult fullResult(Visit visit, FetchResult read, List<FetchQuery.Part> requested) {
        FetchAnswer[] answers = new FetchAnswer[requested.size()];
        for (FetchAnswer answer : read.answers()) {
            int index = visit.entries.get(answer.part()).index;
            answers[index] = answer.at(index);
        }
        for (Entry entry : entries.values()) {
            if (answers[entry.index] == null) {
                answers[entry.index] = FetchAnswer.Records.none(
                        entry.index, Objects.requireNonNull(entry.reported), entry.part.offset());
            }
        }
        settle(visit, read);
        return new FetchResult(requested, List.of(answers), 0, read.servedParts());
    }

    /** Takes the read of a visit, and returns the answers that are new to the client. */
    synchronized FetchResult incrementalResult(Visit visit, FetchResult read) {
        List<FetchAnswer> news = read.answers().stream()
                .filter(answer -> isNews(visit.entries.get(answer.part()), answer))
                .toList();
        settle(visit, read);
        return new FetchResult(read.parts(), news, 0, read.servedParts());
    }

    private static boolean isNews(Entry entry, FetchAnswer answer) {
        PartitionStatus known = entry.reported;
        return !(answer instanceof FetchAnswer.Records records)
                || known == null
                || records.batches().hasRemaining()
                || records.nextOffset() > entry.part.offset()
                || records.status().logStart() != known.logStart()
                || records.status().logEnd() != known.logEnd()
                || records.status().lastStableOffset() != known.lastStableOffset();
    }

    /** A partition that had its turn becomes idle, or else the last one of the next read. */
    private void settle(Visit visit, FetchResult read) {
        for (FetchAnswer answer : read.answers()) {
            Entry entry = visit.entries.get(answer.part());
            PartitionStatus status = answer instanceof FetchAnswer.Records records ? records.status() : null;
            entry.reported = status;
            boolean isIdle = status != null
                    && entry.isWatched
                    && entry.activatedAt <= visit.time
                    && entry.part.offset() >= checks.isolation().end(status);
            if (answer.part() < read.servedParts() && active.remove(entry) && !isIdle) {
                active.add(entry);
            }
        }
    }

    /** Closes the watches. A fetch in progress can still read. */
    synchronized void close() {
        refresh();
        isClosed = true;
        entries.values().forEach(Entry::unwatch);
    }
}
