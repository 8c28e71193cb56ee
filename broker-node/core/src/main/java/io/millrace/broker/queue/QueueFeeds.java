package io.millrace.broker.queue;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.coordinator.LeaderTerm;
import io.millrace.broker.coordinator.Tenure;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a {@link PartitionFeed} for each partition of a queue that this broker leads. Used on the queues' thread. */
final class QueueFeeds {
    private static final Logger LOG = LoggerFactory.getLogger(QueueFeeds.class);

    private final LiveQueue queue;
    private final LiveQueue.Shared shared;
    private final Partitions partitions;
    private final CoordinatorThread thread;
    private final Map<Integer, PartitionFeed> feeds = new HashMap<>();
    private List<Integer> leaders = List.of();
    private int firstFeed;

    QueueFeeds(LiveQueue queue, LiveQueue.Shared shared) {
        this.queue = queue;
        this.shared = shared;
        this.partitions = shared.partitions();
        this.thread = shared.thread();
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
        // Begin with a different partition each time, since a busy one may use up the credit.
        List<PartitionFeed> all = List.copyOf(feeds.values());
        firstFeed++;
        for (int i = 0; i < all.size(); i++) {
            all.get(Math.floorMod(firstFeed + i, all.size())).turn();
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
            PartitionFeed feed = feeds.get(partition);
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
        for (int number = 0; number < known.partitions().size(); number++) {
            Place place = place(known, number);
            LeaderTerm term = place == null ? null : LeaderTerm.of(place.shard());
            PartitionFeed feed = feeds.get(number);
            if (feed != null
                    && (!feed.tenure().term().equals(term) || feed.tenure().wasFenced())) {
                feed.close();
                remove(feed);
                feed = null;
                isMoved = true;
            }
            if (feed == null && place != null && term != null && queue.isTended()) {
                PartitionFeed fresh =
                        new PartitionFeed(queue, place, Tenure.of(term, place.id()), thread, shared.loader());
                feeds.put(number, fresh);
                fresh.begin();
                isMoved = true;
            }
        }
        List<Integer> now = known.shards().stream()
                .map(shard -> partitions.leader(shard).broker())
                .toList();
        isMoved |= !now.equals(leaders);
        leaders = now;
        return isMoved;
    }

    private @Nullable Place place(Topic known, int number) {
        try {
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
    }

    void close() {
        feeds.values().forEach(PartitionFeed::close);
        feeds.clear();
    }
}
