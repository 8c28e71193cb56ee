package io.millrace.broker.rpc.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.admin.QueueCore;
import io.millrace.broker.queue.worker.UnackedMessage;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.error.FaultException;
import io.millrace.v1.ListConsumersRequest;
import io.millrace.v1.ListConsumersResponse;
import io.millrace.v1.QueueConsumerInfo;
import io.millrace.v1.QueueServiceGrpc;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Collects the consumers of a queue from the leaders of its partitions. For one call; blocks. */
final class ConsumerListing {
    private static final int MAX_CONSUMERS = 2_000;

    private static final Comparator<QueueConsumerInfo> OLDEST_FIRST = Comparator.comparingLong(
                    QueueConsumerInfo::getOldestUnackedMillis)
            .thenComparingLong(QueueConsumerInfo::getUnacked)
            .reversed()
            .thenComparing(QueueConsumerInfo::getId);

    private final QueueCore queues;
    private final RemotePartitions remote;
    private final Deadlines deadlines;
    private final Map<String, QueueConsumerInfo> byId = new HashMap<>();
    private final ListConsumersResponse.Builder response = ListConsumersResponse.newBuilder();

    ConsumerListing(QueueCore queues, RemotePartitions remote, Deadlines deadlines) {
        this.queues = queues;
        this.remote = remote;
        this.deadlines = deadlines;
    }

    ListConsumersResponse list(ListConsumersRequest request) {
        Named queue = queues.admin().get(Callers.current(), request.getQueue());
        Map<Integer, List<Integer>> byLeader =
                remote.partitions().numbers(queue.topic(), request.getPartitionsList()).stream()
                        .distinct()
                        .collect(Collectors.groupingBy(number -> remote.leader(queue.topic(), number)));
        byLeader.forEach((leader, numbers) -> {
            try {
                if (leader == Forwarding.HERE) {
                    addOwn(queue, numbers);
                } else {
                    addRemote(
                            leader,
                            request.toBuilder()
                                    .clearPartitions()
                                    .addAllPartitions(numbers)
                                    .build());
                }
            } catch (FaultException e) {
                if (byLeader.size() == 1) {
                    throw e;
                }
                response.addProblems(e.fault().message());
            }
        });
        byId.values().stream().sorted(OLDEST_FIRST).limit(MAX_CONSUMERS).forEach(response::addConsumers);
        return response.setTruncated(response.getTruncated() || byId.size() > MAX_CONSUMERS)
                .build();
    }

    private void addRemote(int leader, ListConsumersRequest request) {
        ListConsumersResponse part = remote.call(leader, QueueServiceGrpc.getListConsumersMethod(), request);
        part.getConsumersList().forEach(this::add);
        response.setUnclaimed(response.getUnclaimed() + part.getUnclaimed())
                .setTruncated(response.getTruncated() || part.getTruncated());
    }

    private void addOwn(Named queue, List<Integer> numbers) {
        Map<Worker.Identity, LongSummaryStatistics> ages = new HashMap<>();
        for (int number : numbers) {
            Partitions.Place place = remote.partitions().place(queue.topic(), number);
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
