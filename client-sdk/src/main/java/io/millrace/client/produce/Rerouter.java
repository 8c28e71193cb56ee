package io.millrace.client.produce;

import io.millrace.client.cluster.ClusterView;
import io.millrace.client.cluster.TopicImage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Routes the unsent records of a topic again after it has grown. Owned by the sender's thread.
 *
 * <p>No new batch of the topic is sent meanwhile. The batches that have a sequence number are retried unchanged until each is
 * acknowledged or refused, so none is stored twice. Then all other records move to the front of their new queues, in
 * their order.
 */
final class Rerouter {
    /** The interval at which metadata is requested while a split is known, but its partitions are not. */
    static final long REFRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final ClusterView cluster;
    private final BatchSource batches;
    private final Set<TopicQueues> outdated = new HashSet<>();
    private long nextRefreshNanos;

    Rerouter(ClusterView cluster, BatchSource batches, long nowNanos) {
        this.cluster = cluster;
        this.batches = batches;
        this.nextRefreshNanos = nowNanos;
    }

    /** Returns whether the topic's new batches have to wait for {@link #advance}. */
    boolean holds(TopicQueues topic) {
        KeyLayout layout = topic.layout();
        TopicImage image = cluster.cached(topic.name());
        boolean isOutdated = layout != null && (layout.isRefused() || (image != null && !layout.matches(image)));
        if (isOutdated) {
            outdated.add(topic);
        }
        return isOutdated;
    }

    boolean isWaiting() {
        return !outdated.isEmpty();
    }

    /**
     * Moves the records of the topics that are ready for it, and returns whether there was one.
     *
     * @param filled receives the queues that have got records
     */
    boolean advance(long nowNanos, Consumer<PartitionQueue> filled) {
        if (outdated.isEmpty()) {
            return false;
        }
        boolean refreshes = nowNanos - nextRefreshNanos >= 0;
        nextRefreshNanos = refreshes ? nowNanos + REFRESH_NANOS : nextRefreshNanos;
        boolean hasMoved = false;
        for (TopicQueues topic : List.copyOf(outdated)) {
            outdated.remove(topic); // It returns as long as one of its queues has records.
            KeyLayout layout = Objects.requireNonNull(topic.layout());
            TopicImage image = cluster.cached(topic.name());
            if (image != null && !layout.matches(image)) {
                if (settle(topic.all())) {
                    move(topic, layout, new KeyLayout(image), filled);
                    hasMoved = true;
                }
            } else {
                if (refreshes) {
                    cluster.refresh(topic.name());
                }
                if (topic.all().stream().anyMatch(PartitionQueue::hasRecords)) {
                    outdated.add(topic);
                }
            }
        }
        return hasMoved;
    }

    /** Returns the refused batches to their queues, and returns whether no other batch is left outside of them. */
    private static boolean settle(List<PartitionQueue> queues) {
        queues.forEach(queue -> queue.putBack(queue.flight().takeUnwritten()));
        return queues.stream().allMatch(queue -> queue.flight().isIdle());
    }

    private void move(TopicQueues topic, KeyLayout from, KeyLayout to, Consumer<PartitionQueue> filled) {
        // Sends continue meanwhile. From here on they append behind the records that move.
        topic.layout(to);
        from.replace();
        Map<Integer, List<OutboundBatch>> moved = new TreeMap<>();
        for (PartitionQueue queue : topic.all()) {
            for (OutboundBatch batch : queue.takeAll(from)) {
                batches.reroute(batch, queue.partition(), to)
                        .forEach((partition, piece) -> moved.computeIfAbsent(partition, any -> new ArrayList<>())
                                .add(piece));
            }
        }
        moved.forEach((partition, pieces) -> {
            PartitionQueue queue = topic.queue(partition);
            queue.putBack(pieces);
            filled.accept(queue);
        });
    }
}
