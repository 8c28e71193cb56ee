package io.millrace.broker.share;

import com.google.common.collect.Lists;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The worker of a {@link ShareSession} on one queue. It has credit only during a fetch. The queue's calls are passed to
 * the session's thread, which owns the state.
 */
final class ShareWorker implements WorkerListener {
    /** Maximum number of settlements with a reason that fit into one command. */
    private static final int SETTLEMENTS_AT_ONCE = 250;

    /** As in Kafka, the first two deliveries of a record are never sent alone, whatever the limit. */
    private static final int MIN_FAILURES_ALONE = 2;

    private final UUID topic;
    private final ShareSession.Context context;
    private final Runnable onDelivery;
    private final QueueDispatch.Session queue;
    private final Map<Integer, AcquiredRecords> acquired = new HashMap<>();
    private final List<Delivery> arrived = new ArrayList<>();
    private volatile ShareSession.Source source;
    private CompletableFuture<Void> drained = CompletableFuture.completedFuture(null);
    private boolean hadRecords;
    private boolean isEnded;

    ShareWorker(UUID topic, ShareSession.Source source, ShareSession.Context context, Runnable onDelivery) {
        this.topic = topic;
        this.source = source;
        this.context = context;
        this.onDelivery = onDelivery;
        this.queue = source.join().apply(this);
    }

    /** Prepares a request, and returns whether the worker is still needed. {@code next} null: it does not fetch. */
    boolean prepare(ShareSession.@Nullable Source next) {
        long now = context.nanos().getAsLong();
        acquired.values().removeIf(records -> records.expire(now));
        if (isEnded || (next == null ? acquired.isEmpty() : !next.queue().equals(source.queue()))) {
            return false;
        }
        if (next != null) {
            source = next;
        }
        return true;
    }

    UUID topic() {
        return topic;
    }

    Collection<AcquiredRecords> acquired() {
        return acquired.values();
    }

    /** Settles records. The future completes when that is stored, or {@code failed} has a fault. */
    CompletableFuture<Void> acknowledge(int partition, List<Acknowledgement> acknowledgements, Consumer<Fault> failed) {
        AcquiredRecords records = acquired.get(partition);
        List<Settling> all = records == null ? null : records.settlements(acknowledgements);
        if (records == null || all == null) {
            failed.accept(notAcquired());
            return CompletableFuture.completedFuture(null);
        }
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        for (List<Settling> some : Lists.partition(all, SETTLEMENTS_AT_ONCE)) {
            CompletableFuture<List<Settled>> answer = new CompletableFuture<>();
            queue.settle(some, answer::complete);
            writes.add(answer.thenAcceptAsync(
                    results -> {
                        for (int i = 0; i < some.size(); i++) {
                            Fault fault = results.get(i).fault();
                            records.settled(some.get(i), fault, leaseEnd());
                            if (fault != null) {
                                failed.accept(fault);
                            }
                        }
                    },
                    context.thread()));
        }
        return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new));
    }

    static Fault notAcquired() {
        return Fault.of(
                ErrorCode.LEASE_EXPIRED,
                "",
                "The consumer has not acquired all of these records, or their lock has expired. Acknowledge or renew records within share.record.lock.duration.ms.");
    }

    private long leaseEnd() {
        return context.nanos().getAsLong() + source.leaseNanos();
    }

    /** Grants credit until {@code waitEnded}. The result completes when no more records are on their way. */
    CompletableFuture<Void> fetch(int records, long bytes, CompletableFuture<Void> waitEnded) {
        if (isEnded) {
            return drained;
        }
        drained = new CompletableFuture<>();
        hadRecords = false;
        queue.credit(records, bytes);
        var _ = waitEnded.thenRun(queue::drain);
        return drained;
    }

    /** Whether the latest fetch has received records. */
    boolean hadRecords() {
        return hadRecords;
    }

    /** Whether a fetched record has failed repeatedly, and dies with its next failure. */
    boolean hasLastDelivery() {
        int failures = Math.max(MIN_FAILURES_ALONE, source.maxDeliveries() - 1);
        return arrived.stream().anyMatch(one -> one.failures() >= failures);
    }

    /** Acquires up to {@code most} fetched records, the most failed first, and returns their number. Releases the rest. */
    int take(int most, Map<PartitionId, List<Delivery>> taken) {
        int count = isEnded ? 0 : Math.min(most, arrived.size());
        arrived.sort(Comparator.comparingInt(Delivery::failures).reversed());
        List<Settling> surplus = new ArrayList<>();
        for (Delivery one : arrived.subList(count, arrived.size())) {
            one.memory().close();
            surplus.add(Settling.of(Kind.RELEASE, one.partition(), one.record().offset(), one.attempt(), 0));
        }
        settle(surplus);
        arrived.subList(0, count).stream()
                .collect(Collectors.groupingBy(Delivery::partition))
                .forEach((partition, some) -> {
                    List<Delivery> sorted = sorted(some);
                    acquired.computeIfAbsent(partition, AcquiredRecords::new).add(sorted, leaseEnd());
                    taken.put(new PartitionId(topic, partition), sorted);
                });
        arrived.clear();
        return count;
    }

    /** Sorts by offset. If a lease expired during the fetch and the record came again, only its last delivery stays. */
    private static List<Delivery> sorted(List<Delivery> deliveries) {
        deliveries.sort(Comparator.comparingLong((Delivery one) -> one.record().offset())
                .thenComparingInt(Delivery::attempt));
        List<Delivery> distinct = new ArrayList<>(deliveries.size());
        long previous = -1;
        for (Delivery one : deliveries) {
            if (one.record().offset() == previous) {
                distinct.remove(distinct.size() - 1).memory().close();
            }
            distinct.add(one);
            previous = one.record().offset();
        }
        return distinct;
    }

    /** If such a write fails, the leases expire. */
    private void settle(List<Settling> all) {
        Lists.partition(all, SETTLEMENTS_AT_ONCE).forEach(some -> queue.settle(some, results -> {}));
    }

    /** Returns the acquired records, and leaves the queue. No fetch may be running. */
    void close() {
        acquired.values().forEach(records -> settle(records.abandon()));
        queue.left();
    }

    @Override
    public DeliveryWindow window() {
        return context.window();
    }

    @Override
    public boolean takes(int partition) {
        return source.partitions().get(partition);
    }

    @Override
    public void deliver(long asOfPing, List<Delivery> deliveries) {
        context.thread().execute(() -> {
            if (isEnded) {
                deliveries.forEach(one -> one.memory().close());
            } else {
                arrived.addAll(deliveries);
                hadRecords = true;
                onDelivery.run();
            }
        });
    }

    @Override
    public void drained() {
        context.thread().execute(() -> drained.complete(null));
    }

    @Override
    public void moved() {
        // Each request checks the leaders of its partitions.
    }

    @Override
    public void end(Fault why) {
        context.thread().execute(() -> {
            isEnded = true;
            drained.complete(null);
        });
    }
}
