package io.millrace.broker.share;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.SendWindow;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.error.Fault;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Turns the requests of one share consumer at this broker into the calls of queue workers. One request runs at a time.
 * Owned by the thread of its {@link Context}.
 */
public final class ShareSession {
    private static final int MAX_FETCHED = 5_000;
    private static final int MAX_ACQUIRED = 20_000;
    private static final int CREDIT_GROWTH = 8;
    private static final int RANGE_BYTES = 200;
    private static final int WORKER_BYTES = 512;

    private final Context context;

    /** In the order of their turns. The first one that has records for a response goes to the back. */
    private final Map<UUID, ShareWorker> workers = new LinkedHashMap<>();

    private CompletableFuture<Void> waitEnded = CompletableFuture.completedFuture(null);
    private CompletableFuture<?> request = CompletableFuture.completedFuture(null);
    private boolean isClosed;

    /** Low after a last delivery: its neighbours usually follow, and all but one would be leased only to be released. */
    private int maxCredit = MAX_FETCHED;

    /** @param thread runs tasks in their order, and never within the call */
    public record Context(Executor thread, DeliveryWindow window, LongSupplier nanos) {}

    /** The queue of a topic, and the partitions to fetch from. The set must not change. */
    public record Source(
            UUID queue,
            long leaseNanos,
            int maxDeliveries,
            BitSet partitions,
            Function<WorkerListener, QueueDispatch.Session> join) {}

    /**
     * @param records sorted by offset. The receiver closes their memory
     * @param faults of the partitions whose acknowledgements were not all stored
     */
    public record Result(Map<PartitionId, List<Delivery>> records, Map<PartitionId, Fault> faults) {}

    public ShareSession(Context context) {
        this.context = context;
    }

    /**
     * Settles records, and fetches others. The result waits until the acknowledgements are stored. Unless
     * {@code maxRecords} is 0, it also waits for a delivery or for {@link #endWait}.
     *
     * @param sources by the ids of their topics
     */
    public CompletableFuture<Result> exchange(
            Map<UUID, Source> sources,
            Map<PartitionId, List<Acknowledgement>> acknowledgements,
            int maxRecords,
            long maxBytes) {
        new LinkedHashMap<>(workers).forEach((topic, worker) -> {
            if (!worker.prepare(sources.get(topic))) {
                workers.remove(topic);
                worker.close();
            }
        });
        Map<PartitionId, Fault> faults = new HashMap<>();
        List<CompletableFuture<Void>> steps = new ArrayList<>();
        acknowledgements.forEach((partition, some) -> {
            ShareWorker worker = workers.get(partition.topic());
            if (worker == null) {
                faults.put(partition, ShareWorker.notAcquired());
            } else {
                steps.add(worker.acknowledge(partition.number(), some, fault -> faults.putIfAbsent(partition, fault)));
            }
        });
        if (maxRecords > 0) {
            waitEnded = new CompletableFuture<>();
            steps.add(waitEnded);
        }
        int wanted = (int) Math.min(Math.min(maxRecords, MAX_FETCHED), MAX_ACQUIRED - sum(AcquiredRecords::size));
        if (wanted > 0) {
            steps.add(fetch(sources, Math.min(wanted, maxCredit), maxBytes));
        }
        CompletableFuture<Result> result = CompletableFuture.allOf(steps.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> new Result(take(isClosed ? 0 : wanted), faults));
        request = result;
        return result;
    }

    /**
     * If more topics have records than the response can hold, those whose turn it is are tried first. The others would
     * lease records only to release them, and the partitions of those records would lose their turns.
     */
    private CompletableFuture<Void> fetch(Map<UUID, Source> sources, int records, long bytes) {
        sources.forEach((topic, source) ->
                workers.computeIfAbsent(topic, any -> new ShareWorker(topic, source, context, this::endWait)));
        List<ShareWorker> all =
                List.copyOf(Maps.filterKeys(workers, sources::containsKey).values());
        Set<ShareWorker> later =
                all.stream().filter(ShareWorker::hadRecords).skip(records).collect(Collectors.toSet());
        if (later.isEmpty()) {
            return grant(all, records, bytes, waitEnded);
        }
        List<ShareWorker> first =
                all.stream().filter(worker -> !later.contains(worker)).toList();
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        return grant(first, records, bytes, done)
                .thenCompose(drained -> first.stream().anyMatch(ShareWorker::hadRecords)
                        ? done
                        : grant(all, records, bytes, waitEnded));
    }

    /** Divides the credit among topics. Those that had records in their previous fetch get at least half of it. */
    private static CompletableFuture<Void> grant(
            List<ShareWorker> fetching, int records, long maxBytes, CompletableFuture<Void> until) {
        // The topics share one window, which the fastest would otherwise fill.
        long bytes = Math.min(maxBytes, SendWindow.MAX_BYTES);
        ToLongFunction<ShareWorker> weight = worker -> worker.hadRecords() ? fetching.size() : 1;
        long total = fetching.stream().mapToLong(weight).sum();
        List<CompletableFuture<Void>> drained = new ArrayList<>();
        for (ShareWorker worker : fetching) {
            long part = weight.applyAsLong(worker);
            drained.add(
                    worker.fetch((int) Math.max(1, records * part / total), Math.max(1, bytes * part / total), until));
        }
        return CompletableFuture.allOf(drained.toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Takes records from the topics in turn, and releases the surplus. A record's last delivery has the response to
     * itself, so that it does not die because of another record that crashes or delays the consumer.
     */
    private Map<PartitionId, List<Delivery>> take(int wanted) {
        List<ShareWorker> inTurn = new ArrayList<>(workers.values());
        Map<PartitionId, List<Delivery>> taken = new HashMap<>();
        int left = wanted;
        int withLast = Iterables.indexOf(inTurn, ShareWorker::hasLastDelivery);
        if (withLast >= 0) {
            Collections.swap(inTurn, 0, withLast);
            left = Math.min(1, wanted);
            maxCredit = 1;
        } else if (wanted > 0) {
            maxCredit = Math.min(MAX_FETCHED, maxCredit * CREDIT_GROWTH);
        }
        for (ShareWorker worker : inTurn) {
            boolean isFirst = taken.isEmpty();
            left -= worker.take(left, taken);
            if (isFirst && !taken.isEmpty()) {
                workers.remove(worker.topic());
                workers.put(worker.topic(), worker);
            }
        }
        return taken;
    }

    /** Ends the wait of the current request for records. */
    public void endWait() {
        waitEnded.complete(null);
    }

    /** Returns an estimate of the heap that the workers and their leases occupy. */
    public long heapBytes() {
        return (long) WORKER_BYTES * workers.size() + RANGE_BYTES * sum(AcquiredRecords::ranges);
    }

    private long sum(ToLongFunction<AcquiredRecords> measure) {
        return workers.values().stream()
                .flatMap(worker -> worker.acquired().stream())
                .mapToLong(measure)
                .sum();
    }

    /** Returns all acquired records to their queues, after the current request. That request gets no records. */
    public void close() {
        isClosed = true;
        endWait();
        var _ = request.whenComplete((result, failure) -> {
            workers.values().forEach(ShareWorker::close);
            workers.clear();
        });
    }
}
