package io.millrace.broker.queue;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.coordinator.LeaderTerm;
import io.millrace.broker.coordinator.Tenure;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.queue.state.FeedMemory;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a {@link PartitionFeed} for each partition of a queue that this broker leads. If the broker's memory does not allow
 * that many, the partitions take turns. Used on the queues' thread.
 */
final class QueueFeeds {
    private static final Logger LOG = LoggerFactory.getLogger(QueueFeeds.class);

    /** While partitions wait, one in this many feeds is replaced each second. */
    private static final int ROTATION = 16;

    private final LiveQueue queue;
    private final LiveQueue.Shared shared;
    private final Partitions partitions;
    private final CoordinatorThread thread;
    private final FeedMemory.Account memory;

    /** The oldest feed is the first. */
    private final Map<Integer, PartitionFeed> feeds = new LinkedHashMap<>();

    /** The partitions that wait for a feed. */
    private final BitSet waiting = new BitSet();

    /** The partitions whose feeds grant no leases until {@link #yieldEndNanos}, so that they become idle. */
    private final BitSet yielding = new BitSet();

    private long yieldEndNanos;
    private int nextWaiting;
    private boolean hasWarned;
    private List<Integer> leaders = List.of();
    private int firstFeed;

    QueueFeeds(LiveQueue queue, LiveQueue.Shared shared) {
        this.queue = queue;
        this.shared = shared;
        this.partitions = shared.partitions();
        this.thread = shared.thread();
        this.memory = shared.feedMemory().newAccount();
    }

    FeedMemory.Account memory() {
        return memory;
    }

    boolean isWaiting(int partition) {
        return partition >= 0 && waiting.get(partition);
    }

    boolean isYielding(int partition) {
        return yielding.get(partition);
    }

    /** Whether a partition has a feed that {@link #follow} would keep. */
    boolean isCurrent(int partition) {
        PartitionFeed feed = feeds.get(partition);
        return feed != null && isCurrent(feed, termOf(place(partition)));
    }

    private static boolean isCurrent(PartitionFeed feed, @Nullable LeaderTerm term) {
        return feed.tenure().term().equals(term) && !feed.tenure().wasFenced();
    }

    private static @Nullable LeaderTerm termOf(@Nullable Place place) {
        return place == null ? null : LeaderTerm.of(place.shard());
    }

    /** As {@link #get}, but a partition that waits for a feed gets it at once. */
    @Nullable
    PartitionFeed require(int partition) {
        if (isWaiting(partition)) {
            start(partition);
        }
        return feeds.get(partition);
    }

    @Nullable
    PartitionFeed get(int partition) {
        return feeds.get(partition);
    }

    /** Returns a view. */
    Collection<PartitionFeed> all() {
        return feeds.values();
    }

    void turn() {
        // A busy partition may use up the credit, so the next turn begins after the last one that got some.
        List<PartitionFeed> all = List.copyOf(feeds.values());
        int first = firstFeed;
        for (int i = 0; i < all.size(); i++) {
            int at = (first + i) % all.size();
            PartitionFeed feed = all.get(at);
            boolean wasLeasing = feed.isLeasing();
            feed.turn();
            if (!wasLeasing && feed.isLeasing()) {
                firstFeed = at + 1;
            }
        }
    }

    /** Passes each settlement to the feed of its partition, and answers when all have a result. */
    void settle(Worker worker, List<Settling> wanted, Consumer<List<Settled>> answer) {
        worker.noteLease(); // it may claim one from an earlier leader
        Map<Integer, List<Integer>> byPartition = new LinkedHashMap<>();
        long now = thread.nanos();
        for (int i = 0; i < wanted.size(); i++) {
            if (wanted.get(i).kind() == Kind.ACK) {
                worker.acked(wanted.get(i).to() - wanted.get(i).offset(), now);
            }
            byPartition
                    .computeIfAbsent(wanted.get(i).partition(), any -> new ArrayList<>())
                    .add(i);
        }
        Settled[] results = new Settled[wanted.size()];
        int[] open = {byPartition.size()};
        byPartition.forEach((partition, places) -> {
            Consumer<List<Settled>> some = settled -> {
                for (int i = 0; i < places.size(); i++) {
                    results[places.get(i)] = settled.get(i);
                }
                if (--open[0] == 0) {
                    answer.accept(List.of(results));
                }
            };
            PartitionFeed feed = require(partition);
            if (feed == null) {
                Fault fault = elsewhere(partition);
                some.accept(places.stream().map(any -> Settled.failed(fault)).toList());
            } else {
                feed.settle(worker, places.stream().map(wanted::get).toList(), some);
            }
        });
    }

    /** Returns why a partition has no feed. */
    Fault elsewhere(int partition) {
        try {
            Place place = partitions.place(new PartitionId(queue.topic(), partition));
            return Fault.of(ErrorCode.QUEUE_NOT_READY, place.resource(), "The partition has a new leader. Try again.");
        } catch (FaultException e) {
            return e.fault();
        }
    }

    /** Starts and closes feeds as leaders change. Returns whether anything has changed. */
    boolean follow() {
        Topic known = partitions.image().topic(queue.topic());
        if (known == null) {
            return false;
        }
        boolean isMoved = false;
        boolean isTended = queue.isTended();
        for (int number = 0; number < known.partitions().size(); number++) {
            LeaderTerm term = termOf(place(known, number));
            PartitionFeed feed = feeds.get(number);
            if (feed != null && !isCurrent(feed, term)) {
                feed.close();
                remove(feed);
                feed = null;
                isMoved = true;
                isTended = queue.isTended();
            }
            boolean isNeeded = feed == null && term != null && isTended;
            isMoved |= isNeeded && !waiting.get(number);
            waiting.set(number, isNeeded);
        }
        startWaiting();
        List<Integer> now = known.shards().stream()
                .map(shard -> partitions.leader(shard).broker())
                .toList();
        isMoved |= !now.equals(leaders);
        leaders = now;
        return isMoved;
    }

    private void startWaiting() {
        account();
        var _ = require(0); // The streams of listeners belong to this feed.
        while (!waiting.isEmpty() && memory.admitsFeed()) {
            int next = waiting.nextSetBit(nextWaiting);
            nextWaiting = next + 1;
            if (next >= 0) {
                start(next);
            }
        }
        if (!waiting.isEmpty() && !hasWarned) {
            hasWarned = true;
            LOG.warn(
                    "The partitions of {} take turns, which delays messages: the heap is too small for the partitions of all active queues and share groups. Raise MILLRACE_HEAP, or add brokers.",
                    queue.resource());
        }
    }

    private void start(int partition) {
        waiting.clear(partition);
        yielding.clear(partition);
        Place place = place(partition);
        LeaderTerm term = termOf(place);
        if (place != null && term != null) {
            PartitionFeed fresh = new PartitionFeed(
                    queue, place, Tenure.of(term, place.id()), thread, shared.loader(), shared.parents());
            feeds.put(partition, fresh);
            fresh.begin();
        }
        account();
    }

    private void account() {
        memory.feeds(feeds.size());
        memory.partitions(feeds.size() + waiting.cardinality());
    }

    /** Ends the oldest feeds without leases, in favor of the partitions that wait. To be called once a second. */
    void rotate() {
        int surplus = Math.max(0, feeds.size() - memory.maxFeeds())
                + Math.min(waiting.cardinality(), 1 + feeds.size() / ROTATION);
        if (surplus == 0) {
            yielding.clear();
            return;
        }
        List<Integer> idle = oldest(PartitionFeed::isIdle, surplus);
        for (int partition : idle) {
            Objects.requireNonNull(feeds.remove(partition)).rest();
            waiting.set(partition);
            yielding.clear(partition);
        }
        account();
        if (idle.size() == surplus || thread.nanos() - yieldEndNanos > 0) {
            yielding.clear();
        }
        if (idle.isEmpty() && yielding.isEmpty()) {
            beginYielding(surplus);
        }
    }

    /** A feed with a backlog may never be idle by itself. If its leases are extended, other feeds yield next. */
    private void beginYielding(int count) {
        yieldEndNanos = thread.nanos() + queue.leaseNanos();
        for (int partition : oldest(PartitionFeed::hasLeases, count)) {
            yielding.set(partition);
            feeds.put(partition, Objects.requireNonNull(feeds.remove(partition)));
        }
    }

    private List<Integer> oldest(Predicate<PartitionFeed> isWanted, int limit) {
        return feeds.entrySet().stream()
                .filter(one -> one.getKey() != 0 && isWanted.test(one.getValue()))
                .limit(limit)
                .map(Map.Entry::getKey)
                .toList();
    }

    private @Nullable Place place(int number) {
        Topic known = partitions.image().topic(queue.topic());
        return known == null ? null : place(known, number);
    }

    private @Nullable Place place(Topic known, int number) {
        try {
            // Followers check thousands of queues each second, which is too often for an exception.
            Shard replica = partitions.replica(Partitions.shardOf(known, number));
            if (replica == null || LeaderTerm.of(replica) == null) {
                return null;
            }
            Place place = partitions.place(known, number);
            boolean isAbsent = place.shard().table().get(place.id()) == null;
            return isAbsent && (known.isGrowing() || !known.formerShards().isEmpty()) ? null : place;
        } catch (FaultException e) {
            return null; // another broker leads, or there is no leader
        }
    }

    void remove(PartitionFeed closed) {
        boolean hadListeners = queue.servesListenersFrom(closed);
        feeds.values().remove(closed);
        account();
        if (hadListeners) {
            queue.endListeners();
        }
    }

    /** To be called once a second. */
    void check() {
        List.copyOf(feeds.values()).forEach(PartitionFeed::check);
        feeds.forEach(this::watch);
    }

    private void watch(int partition, PartitionFeed feed) {
        if (feed.isStalled()) {
            LOG.warn(
                    "{} has delivered no messages from partition {} for 5 s, although messages are ready and workers are requesting them",
                    queue.resource(),
                    partition);
            shared.onStall().run();
        }
    }

    void closeIdle() {
        List.copyOf(feeds.entrySet()).forEach(one -> {
            if (one.getValue().isIdle()) {
                one.getValue().rest();
                feeds.remove(one.getKey());
            }
        });
        waiting.clear();
        account();
    }

    void close() {
        feeds.values().forEach(PartitionFeed::close);
        feeds.clear();
        waiting.clear();
        account();
    }
}
