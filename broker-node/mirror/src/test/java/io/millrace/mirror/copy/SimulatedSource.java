package io.millrace.mirror.copy;

import io.millrace.error.ErrorCode;
import io.millrace.mirror.source.EpochEnd;
import io.millrace.mirror.source.MirrorSource.Bounds;
import io.millrace.mirror.source.SourceCluster;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceReader;
import io.millrace.mirror.source.SourceTopic;
import io.millrace.protocol.Faults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** One topic on two brokers, behind a network that delays, reorders and loses requests. */
final class SimulatedSource implements SourceReader {
    static final String CLUSTER = "cluster";
    static final String TOPIC = "orders";

    private final Random random;
    private final List<Runnable> network = new ArrayList<>();
    final List<SimulatedPartition> partitions;
    UUID topicId = new UUID(0, 1);
    int lossPercent;
    int stalledPolls;
    int silentBroker = -2;

    /** Refuses the login of the present reader, but not that of the next one. */
    int refusingBroker = -2;

    int maxResponseBytes = 400;
    int largestFetch;
    long fetchedBytes;
    long connection = 1;
    /** The number of further fetches whose responses omit all partitions. */
    int throttledFetches;

    SimulatedSource(Random random, int count) {
        this.random = random;
        this.partitions = new ArrayList<>(
                Stream.generate(SimulatedPartition::new).limit(count).toList());
    }

    @Override
    public CompletableFuture<SourceCluster> cluster(Collection<String> topics) {
        return request(-1, () -> {
            var leaders = partitions.stream()
                    .map(one -> one.deposed != null && random.nextBoolean() ? one.deposed : one)
                    .map(one -> new SourceTopic.Leader(one.broker, one.epoch))
                    .toList();
            return new SourceCluster(CLUSTER, Map.of(TOPIC, new SourceTopic(TOPIC, topicId, leaders, null)), Map.of());
        });
    }

    @Override
    public CompletableFuture<Map<SourcePartition, Reply<EpochEnd>>> epochEnds(int broker, List<EpochQuery> queries) {
        return each(
                broker,
                queries,
                EpochQuery::target,
                query -> new Reply.Value<>(of(query.target()).epochEnd(query.epoch())));
    }

    @Override
    public CompletableFuture<Map<SourcePartition, Reply<Bounds>>> bounds(int broker, List<Target> targets) {
        return each(
                broker,
                targets,
                target -> target,
                target -> new Reply.Value<>(of(target).bounds()));
    }

    @Override
    public CompletableFuture<Map<SourcePartition, Reply<Fetched>>> fetch(
            int broker, List<FetchQuery> queries, int maxBytes, Duration wait) {
        if (throttledFetches > 0) {
            throttledFetches--;
            return request(broker, Map::of);
        }
        int limit = Math.min(maxBytes, 1 + random.nextInt(maxResponseBytes));
        int[] used = {0};
        largestFetch = Math.max(largestFetch, queries.size());
        return each(broker, queries, FetchQuery::target, query -> {
            Reply<Fetched> reply = of(query.target())
                    .fetch(query.offset(), Math.min(query.maxBytes(), Math.max(0, limit - used[0])), used[0] == 0);
            if (reply instanceof Reply.Value<Fetched> found) {
                Fetched one = found.value();
                used[0] += one.batches().remaining();
                fetchedBytes += one.batches().remaining();
                return new Reply.Value<>(new Fetched(one.batches(), one.aborted(), one.bounds(), connection));
            }
            return reply;
        });
    }

    private SimulatedPartition of(Target target) {
        SimulatedPartition current = partitions.get(target.partition().number());
        return current.deposed != null && current.deposed.epoch == target.leaderEpoch() ? current.deposed : current;
    }

    /** As Kafka, the source checks only the epoch and the ID that a request names. */
    private boolean accepts(Target target) {
        return (target.leaderEpoch() < 0 || of(target).epoch == target.leaderEpoch())
                && (target.topicId() == null || topicId.equals(target.topicId()));
    }

    private <Q, T> CompletableFuture<Map<SourcePartition, Reply<T>>> each(
            int broker, List<Q> queries, Function<Q, Target> targets, Function<Q, Reply<T>> reply) {
        return request(broker, () -> {
            Map<SourcePartition, Reply<T>> replies = new HashMap<>();
            for (Q query : queries) {
                Target target = targets.apply(query);
                replies.put(
                        target.partition(),
                        accepts(target) ? reply.apply(query) : new Reply.Refused<>("not the leader"));
            }
            return replies;
        });
    }

    private <T> CompletableFuture<T> request(int broker, Supplier<T> answer) {
        CompletableFuture<T> response = new CompletableFuture<>();
        if (broker != silentBroker) {
            network.add(() -> {
                T value = answer.get();
                boolean isLost = random.nextInt(100) < lossPercent || broker == refusingBroker;
                network.add(() -> {
                    if (isLost) {
                        response.completeExceptionally(Faults.failed(ErrorCode.SOURCE_UNAVAILABLE, "", "unreachable"));
                    } else {
                        response.complete(value);
                    }
                });
            });
        }
        return response;
    }

    @Override
    public void poll(Duration timeout) {
        if (stalledPolls > 0) {
            stalledPolls--;
        } else if (!network.isEmpty()) {
            network.remove(random.nextInt(network.size())).run();
        }
    }

    @Override
    public void wakeUp() {}

    @Override
    public void close() {
        network.clear();
        refusingBroker = -2;
    }
}
