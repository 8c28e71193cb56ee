package io.millrace.broker.manage;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.metadata.routing.Steps;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.source.RowCounts;
import io.millrace.broker.queue.worker.QueueStats;
import io.millrace.internal.v1.MeasureQueuesRequest;
import io.millrace.internal.v1.MeasureQueuesResponse;
import io.millrace.internal.v1.MeasuredQueue;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.management.QueueStatistics;
import io.millrace.management.wire.DefinitionWire;
import io.millrace.v1.AmqpQueueStatistics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Collects the counts and rates of queues from their leaders, and samples those that this broker leads. Thread safe. */
public final class QueueMeter {
    /** The interval in which {@link #sample} is called. */
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final int QUEUES_PER_CALL = 500;

    /** How long a count is retried, as during an election. */
    private static final long RETRY_NANOS = Duration.ofSeconds(3).toNanos();

    private final Partitions partitions;
    private final QueueDispatch dispatch;
    private final BrokerSurvey brokers;
    private final Map<UUID, RateSample> samples = new ConcurrentHashMap<>();

    public QueueMeter(Partitions partitions, QueueDispatch dispatch, BrokerSurvey brokers) {
        this.partitions = partitions;
        this.dispatch = dispatch;
        this.brokers = brokers;
        brokers.router().handlers().register(PeerServiceGrpc.getMeasureQueuesMethod(), this::measureHere);
    }

    /** As {@link Messaging#statistics}. */
    public Map<String, QueueStatistics> statistics(Caller caller, List<String> names, Duration timeout) {
        BrokerSurvey survey = brokers.within(timeout);
        long deadline = brokers.router().clock().getAsLong() + Math.min(RETRY_NANOS, timeout.toNanos());
        Retry retry = brokers.router().retry(ShardEntry.METADATA_SHARD);
        Map<String, QueueStatistics> all = new HashMap<>();
        while (true) {
            List<Named> missing = find(caller.namespace(), names)
                    .filter(queue -> !all.containsKey(queue.queue().name()))
                    .filter(queue -> caller.may(
                            Operation.DESCRIBE, Resource.queue(queue.queue().name())))
                    .toList();
            Map<String, QueueStatistics> found = collect(survey, caller.namespace(), missing);
            all.putAll(found);
            long remaining = deadline - brokers.router().clock().getAsLong();
            if (found.size() == missing.size() || remaining <= 0) {
                return all;
            }
            retry.await(remaining);
        }
    }

    private Map<String, QueueStatistics> collect(BrokerSurvey survey, Namespace namespace, List<Named> queues) {
        Map<String, List<MeasuredQueue>> parts =
                survey.run(broker -> measureAt(survey, broker, namespace, queues)).values().stream()
                        .collect(Collectors.groupingBy(MeasuredQueue::getQueue));
        Map<String, QueueStatistics> complete = new HashMap<>();
        for (Named queue : queues) {
            List<MeasuredQueue> own = parts.getOrDefault(queue.queue().name(), List.of());
            if (own.stream().mapToInt(MeasuredQueue::getPartitions).sum()
                    == queue.topic().partitions().size()) {
                own.forEach(part -> complete.merge(
                        part.getQueue(), DefinitionWire.decode(part.getStatistics()), QueueMeter::combine));
            }
        }
        return complete;
    }

    /** A worker is connected to the leaders of all partitions, and must count once. */
    private static QueueStatistics combine(QueueStatistics first, QueueStatistics second) {
        QueueStatistics sum = first.plus(second);
        return new QueueStatistics(
                sum.leader(),
                sum.ready(),
                sum.unacked(),
                Math.max(first.consumers(), second.consumers()),
                sum.published(),
                sum.delivered(),
                sum.redelivered(),
                sum.acked(),
                sum.dead(),
                sum.oldestMillis(),
                sum.heldMillis());
    }

    private Stream<Named> find(Namespace namespace, List<String> names) {
        return names.stream().distinct().flatMap(name -> {
            Topic topic = partitions.image().queueTopic(namespace.qualify(name));
            QueueEntry entry = topic == null ? null : topic.queues().get(name);
            return topic == null || entry == null ? Stream.empty() : Stream.of(new Named(topic, entry));
        });
    }

    private int leader(Topic topic, int number) {
        return partitions.leader(Partitions.shardOf(topic, number)).broker();
    }

    private CompletableFuture<List<MeasuredQueue>> measureAt(
            BrokerSurvey survey, Destination to, Namespace namespace, List<Named> queues) {
        List<String> led = queues.stream()
                .filter(queue ->
                        numbers(queue.topic()).anyMatch(number -> leader(queue.topic(), number) == to.broker()))
                .map(queue -> queue.queue().name())
                .toList();
        List<MeasuredQueue> measured = new ArrayList<>();
        return Steps.inOrder(Lists.partition(led, QUEUES_PER_CALL), some -> {
                    MeasureQueuesRequest request = MeasureQueuesRequest.newBuilder()
                            .setNamespace(namespace.name())
                            .addAllQueues(some)
                            .build();
                    return brokers.router()
                            .send(
                                    to.scope().withDeadline(survey.deadlineNanos()),
                                    to.broker(),
                                    PeerServiceGrpc.getMeasureQueuesMethod(),
                                    request)
                            .thenAccept(response -> measured.addAll(response.getQueuesList()));
                })
                .thenApply(done -> measured);
    }

    private MeasureQueuesResponse measureHere(MeasureQueuesRequest request, long deadlineNanos) {
        Map<Boolean, List<Named>> byNew = find(new Namespace(request.getNamespace()), request.getQueuesList())
                .collect(Collectors.partitioningBy(queue -> isNew(queue.topic())));
        List<Named> queues = Objects.requireNonNull(byNew.get(false));
        Map<String, Named> byName =
                Maps.uniqueIndex(queues, queue -> queue.queue().name());
        MeasureQueuesResponse.Builder response = MeasureQueuesResponse.newBuilder();
        Objects.requireNonNull(byNew.get(true)).forEach(queue -> response.addQueues(empty(queue)));
        // A stalled queue is left out before the deadline, so that the others are still reported.
        Duration timeout = BrokerSurvey.withoutMargin(
                deadlineNanos - brokers.router().clock().getAsLong());
        ItemResult.each(
                        measure(queues, brokers.router().deadline(timeout)),
                        counted -> withRows(Objects.requireNonNull(byName.get(counted.getQueue())), counted))
                .stream()
                .filter(result -> result.fault() == null)
                .forEach(result -> response.addQueues(result.get()));
        return response.build();
    }

    /**
     * Whether the partitions that this broker leads do not exist yet, and so have no messages. A declaration returns
     * before its partition is created, which can take long after many declarations.
     */
    private boolean isNew(Topic topic) {
        return topic.isGrowing()
                && ledHere(topic).stream().allMatch(place -> place.shard().partition(place.id()) == null);
    }

    private MeasuredQueue empty(Named queue) {
        Topic topic = queue.topic();
        QueueStatistics none =
                RateSample.of(0, 0, leader(topic, 0), 0, QueueStats.NONE).values();
        return MeasuredQueue.newBuilder()
                .setQueue(queue.queue().name())
                .setPartitions(ledHere(topic).size())
                .setStatistics(DefinitionWire.encode(none))
                .build();
    }

    /** Adds the figures that are read from the index. Samples do not need them. */
    private MeasuredQueue withRows(Named queue, MeasuredQueue counted) {
        AmqpQueueStatistics.Builder all = counted.getStatistics().toBuilder();
        for (Place place : ledHere(queue.topic())) {
            RowCounts rows = new RowCounts(place, queue.queue().id());
            all.setDead(all.getDead() + rows.dead());
            all.setHeldMillis(Math.max(all.getHeldMillis(), rows.heldMillis()));
            if (all.getReady() + all.getUnacked() > 0) {
                all.setOldestMillis(Math.max(all.getOldestMillis(), rows.oldestMillis()));
            }
        }
        return counted.toBuilder().setStatistics(all).build();
    }

    /** Leaves out the queues that cannot be counted. */
    private List<MeasuredQueue> measure(List<Named> queues, long deadlineNanos) {
        return ItemResult.each(queues, this::count).stream()
                .map(started -> started.then(count -> Waiting.await(
                        count, "queue", deadlineNanos, brokers.router().clock())))
                .filter(result -> result.fault() == null)
                .map(ItemResult::get)
                .toList();
    }

    private CompletableFuture<MeasuredQueue> count(Named queue) {
        List<Place> places = ledHere(queue.topic());
        long published = published(places);
        return dispatch.count(
                        Caller.BROKER.in(queue.topic().namespace()),
                        queue.queue().name(),
                        places)
                .thenApply(counts -> {
                    RateSample now = RateSample.of(
                            brokers.router().clock().getAsLong(),
                            places.size(),
                            leader(queue.topic(), 0),
                            published,
                            counts);
                    QueueStatistics statistics =
                            now.withRatesOf(samples.merge(queue.queue().id(), now, RateSample::next));
                    return MeasuredQueue.newBuilder()
                            .setQueue(queue.queue().name())
                            .setPartitions(places.size())
                            .setStatistics(DefinitionWire.encode(statistics))
                            .build();
                });
    }

    private static IntStream numbers(Topic topic) {
        return IntStream.range(0, topic.partitions().size());
    }

    private List<Place> ledHere(Topic topic) {
        return numbers(topic)
                .filter(number -> partitions.routes().elsewhere(Partitions.shardOf(topic, number), "") == null)
                .mapToObj(number -> partitions.place(topic, number))
                .toList();
    }

    private static long published(List<Place> places) {
        return places.stream().mapToLong(place -> place.status().logEnd()).sum();
    }

    /** Samples the queues that have new messages, or had traffic at their last sample. Blocks; calls must not overlap. */
    public void sample() {
        Lists.partition(activeQueues(), QUEUES_PER_CALL).forEach(some -> measure(some, brokers.deadlineNanos()));
    }

    private List<Named> activeQueues() {
        List<Named> active = new ArrayList<>();
        Set<UUID> written = new HashSet<>();
        for (Topic topic : partitions.image().topics().withQueues()) {
            ItemResult<Long> published = ItemResult.attempt(() -> published(ledHere(topic)));
            if (published.fault() != null || published.get() == 0) {
                continue;
            }
            for (QueueEntry queue : topic.queues().values()) {
                written.add(queue.id());
                RateSample last = samples.get(queue.id());
                if (last == null || last.isActive(published.get())) {
                    active.add(new Named(topic, queue));
                } else {
                    samples.replace(
                            queue.id(),
                            last,
                            last.idleAt(brokers.router().clock().getAsLong()));
                }
            }
        }
        samples.keySet().retainAll(written);
        return active;
    }
}
