package io.millrace.broker.rpc.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Maps;
import com.google.common.hash.Hashing;
import io.millrace.broker.forward.queue.QueueRouter;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.admin.QueueCore;
import io.millrace.broker.queue.worker.UnackedMessage;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.error.Fault;
import io.millrace.protocol.Faults;
import io.millrace.v1.ListConsumersRequest;
import io.millrace.v1.ListConsumersResponse;
import io.millrace.v1.QueueConsumerInfo;
import io.millrace.v1.QueueServiceGrpc;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Collects the consumers of a queue from the leaders of its partitions. For one call; blocks. */
final class ConsumerListing {
    private static final int MAX_CONSUMERS = 2_000;

    private static final Comparator<QueueConsumerInfo> OLDEST_FIRST = Comparator.comparingLong(
                    QueueConsumerInfo::getOldestUnackedMillis)
            .thenComparingLong(QueueConsumerInfo::getUnacked)
            .reversed()
            .thenComparing(QueueConsumerInfo::getId);

    private final QueueCore queues;
    private final QueueRouter router;
    private final Deadlines deadlines;
    private final Map<String, QueueConsumerInfo> byId = new HashMap<>();
    private final ListConsumersResponse.Builder response = ListConsumersResponse.newBuilder();

    ConsumerListing(QueueCore queues, QueueRouter router, Deadlines deadlines) {
        this.queues = queues;
        this.router = router;
        this.deadlines = deadlines;
    }

    ListConsumersResponse list(ListConsumersRequest request) {
        Named queue = queues.admin().get(Callers.current(), request.getQueue());
        Set<Integer> numbers =
                new LinkedHashSet<>(router.partitions().numbers(queue.topic(), request.getPartitionsList()));
        numbers.forEach(number -> Partitions.idOf(queue.topic(), number)); // An unknown partition fails the request.
        Map<Integer, ItemResult<Boolean>> results = router.byBroker(
                numbers,
                number -> leader(queue, number),
                deadlines.ofPartialResult(),
                (leader, some) -> addFrom(leader, queue, request, some)
                        .thenApply(done -> Maps.toMap(some, number -> ItemResult.of(true))));
        List<Fault> faults = results.values().stream()
                .flatMap(result -> Stream.ofNullable(result.fault()))
                .distinct()
                .toList();
        if (faults.size() == 1 && ItemResult.succeeded(results).isEmpty()) {
            throw faults.get(0).asException(); // The only leader has failed.
        }
        faults.forEach(fault -> response.addProblems(fault.message()));
        byId.values().stream().sorted(OLDEST_FIRST).limit(MAX_CONSUMERS).forEach(response::addConsumers);
        return response.setTruncated(response.getTruncated() || byId.size() > MAX_CONSUMERS)
                .build();
    }

    /** A partition without a leader must not fail those that this broker leads. A forwarded request fails as a whole. */
    private int leader(Named queue, int number) {
        if (router.forwarding() != null && !router.hasLeader(queue.topic(), number)) {
            throw Faults.unavailable(
                    queue.queue().resource(), "A partition of the queue has no known leader. Try again.");
        }
        return router.leader(queue.topic(), number);
    }

    /** All steps run on the thread of the call. */
    private CompletableFuture<Void> addFrom(
            Destination leader, Named queue, ListConsumersRequest request, List<Integer> numbers) {
        if (leader.isLocal()) {
            return CompletableFuture.runAsync(
                    () -> addOwn(queue, numbers), leader.scope().executor());
        }
        ListConsumersRequest part =
                request.toBuilder().clearPartitions().addAllPartitions(numbers).build();
        return router.query(leader, QueueServiceGrpc.getListConsumersMethod(), part)
                .thenAccept(this::addRemote);
    }

    private void addRemote(ListConsumersResponse part) {
        part.getConsumersList().forEach(this::add);
        response.setUnclaimed(response.getUnclaimed() + part.getUnclaimed())
                .setTruncated(response.getTruncated() || part.getTruncated());
    }

    private void addOwn(Named queue, List<Integer> numbers) {
        Map<Worker.Identity, LongSummaryStatistics> ages = new HashMap<>();
        for (int number : numbers) {
            Partitions.Place place = router.partitions().place(queue.topic(), number);
            for (UnackedMessage one :
                    await(queue, queues.dispatch().unacked(place, queue.queue().id()))) {
                if (one.holder() == null) {
                    response.setUnclaimed(response.getUnclaimed() + 1);
                } else {
                    ages.computeIfAbsent(one.holder(), any -> new LongSummaryStatistics())
                            .accept(one.ageMillis());
                }
            }
        }
        ages.forEach((worker, own) -> add(info(worker)
                .setUnacked(own.getCount())
                .setOldestUnackedMillis(own.getMax())
                .build()));
        await(queue, queues.dispatch().consumers(queue.queue()))
                .forEach(worker -> add(info(worker.identity())
                        .setConsuming(true)
                        .setStandby(worker.isStandby())
                        .build()));
    }

    private <T> T await(Named queue, CompletableFuture<T> answer) {
        return Waiting.await(answer, queue.queue().resource(), deadlines.ofCall(), deadlines.nanos());
    }

    /** The session id is hashed, since a client that knows it can take the session over. */
    private static QueueConsumerInfo.Builder info(Worker.Identity worker) {
        return QueueConsumerInfo.newBuilder()
                .setId(Hashing.sha256()
                        .hashString(worker.session().toString(), UTF_8)
                        .toString()
                        .substring(0, 16))
                .setClient(worker.client());
    }

    private void add(QueueConsumerInfo part) {
        byId.merge(
                part.getId(),
                part,
                (first, second) -> (OLDEST_FIRST.compare(first, second) <= 0 ? first : second)
                        .toBuilder()
                                .setConsuming(first.getConsuming() || second.getConsuming())
                                .setStandby(first.getStandby() || second.getStandby())
                                .setUnacked(first.getUnacked() + second.getUnacked())
                                .build());
    }
}
