package io.millrace.kafka.source;

import io.millrace.broker.access.Rule;
import io.millrace.broker.name.Namespace;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.PartitionDetails;
import io.millrace.mirror.source.Answers;
import io.millrace.mirror.source.EpochEnd;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.MirrorSource.GroupKind;
import io.millrace.mirror.source.SourceCluster;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceReader;
import io.millrace.mirror.source.SourceReader.EpochQuery;
import io.millrace.mirror.source.SourceReader.Reply;
import io.millrace.mirror.source.SourceReader.Target;
import io.millrace.mirror.source.SourceSettings;
import io.millrace.mirror.source.SourceTopic;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A source that speaks Kafka's protocol. Thread safe: calls take turns. */
final class KafkaSource implements MirrorSource {
    private static final String MISSING = "The partition does not exist at the source.";

    private final ClientProperties properties;
    private final int maxBatchBytes;
    private final AtomicInteger turn = new AtomicInteger();
    private @Nullable KafkaReader current;
    private @Nullable SourceAdmin admin;
    private boolean isClosed;

    KafkaSource(ClientProperties properties, int maxBatchBytes) {
        this.properties = properties;
        this.maxBatchBytes = maxBatchBytes;
    }

    @Override
    public SourceCluster cluster() {
        return metadata(null);
    }

    /** @param topics null: all, with their details */
    private synchronized SourceCluster metadata(@Nullable Collection<String> topics) {
        KafkaReader reader = connected();
        try {
            return reader.await(reader.cluster(topics, topics == null ? properties.link() : null));
        } catch (FaultException e) {
            disconnect(); // the next call reads the key stores again
            throw e;
        }
    }

    private KafkaReader connected() {
        if (isClosed) {
            throw properties.unavailable("was disconnected, because its file or its link has changed. Try again.");
        }
        if (current == null) {
            current = new KafkaReader(properties, turn);
        }
        return current;
    }

    @Override
    public synchronized Map<String, List<PartitionDetails>> partitionDetails(Collection<String> topics) {
        KafkaReader reader = connected();
        List<CompletableFuture<Map<String, SourceTopic>>> responses = metadata(topics).topics().values().stream()
                .flatMap(topic -> topic.leaders().stream())
                .map(SourceTopic.Leader::broker)
                .distinct()
                .map(broker -> reader.details(broker, topics)
                        .thenApply(SourceCluster::topics)
                        .exceptionally(unreachable -> Map.of()))
                .toList();
        Map<String, List<PartitionDetails>> details = new HashMap<>();
        responses.forEach(response -> reader.await(response).forEach((name, topic) -> {
            if (topic.details() != null) {
                details.computeIfAbsent(name, any -> new ArrayList<>())
                        .addAll(topic.details().getPartitionsList());
            }
        }));
        return details;
    }

    @Override
    public Answers<SourcePartition, Bounds> bounds(Collection<SourcePartition> partitions) {
        return fromLeaders(partitions, (broker, targets) -> connected().bounds(broker, targets));
    }

    @Override
    public Answers<SourcePartition, EpochEnd> epochEnds(Map<SourcePartition, Integer> epochs) {
        return fromLeaders(
                epochs.keySet(),
                (broker, targets) -> connected()
                        .epochEnds(
                                broker,
                                targets.stream()
                                        .map(target -> new EpochQuery(
                                                target, Objects.requireNonNull(epochs.get(target.partition()))))
                                        .toList()));
    }

    private synchronized <T> Answers<SourcePartition, T> fromLeaders(
            Collection<SourcePartition> partitions,
            BiFunction<Integer, List<Target>, CompletableFuture<Map<SourcePartition, Reply<T>>>> request) {
        SourceCluster cluster =
                metadata(partitions.stream().map(SourcePartition::topic).collect(Collectors.toSet()));
        Map<SourcePartition, T> values = new HashMap<>();
        Map<SourcePartition, String> problems = new HashMap<>();
        Map<Integer, List<Target>> targets = new HashMap<>();
        for (SourcePartition partition : Set.copyOf(partitions)) {
            SourceTopic topic = cluster.topics().get(partition.topic());
            if (topic == null || partition.number() >= topic.partitions()) {
                problems.put(partition, cluster.problems().getOrDefault(partition.topic(), MISSING));
            } else {
                SourceTopic.Leader leader = topic.leaders().get(partition.number());
                targets.computeIfAbsent(leader.broker(), any -> new ArrayList<>())
                        .add(new Target(partition, topic.id(), leader.epoch()));
            }
        }
        Map<Integer, CompletableFuture<Map<SourcePartition, Reply<T>>>> responses = new HashMap<>();
        targets.forEach((broker, led) -> responses.put(broker, request.apply(broker, led)));
        targets.forEach((broker, led) -> {
            try {
                Map<SourcePartition, Reply<T>> replies =
                        connected().await(Objects.requireNonNull(responses.get(broker)));
                for (Target target : led) {
                    Reply<T> reply = replies.get(target.partition());
                    if (reply instanceof Reply.Value<T> found) {
                        values.put(target.partition(), found.value());
                    } else {
                        problems.put(
                                target.partition(),
                                reply instanceof Reply.Refused<T> refused ? refused.reason() : MISSING);
                    }
                }
            } catch (FaultException e) {
                led.forEach(target -> problems.put(target.partition(), e.fault().message()));
            }
        });
        return new Answers<>(values, problems);
    }

    @Override
    public Answers<String, SourceSettings> settings(Collection<String> topics) {
        return withAdmin(connected -> connected.settings(topics, maxBatchBytes));
    }

    @Override
    public SourceCluster topics(Collection<String> names) {
        return metadata(names);
    }

    @Override
    public Map<String, GroupKind> groups() {
        return withAdmin(SourceAdmin::groups);
    }

    @Override
    public Answers<String, Map<SourcePartition, Committed>> shareOffsets(Collection<String> groups) {
        return withAdmin(connected -> connected.shareOffsets(groups));
    }

    @Override
    public Answers<String, Map<String, String>> groupSettings(Predicate<String> matches) {
        return withAdmin(connected -> connected.groupSettings(matches));
    }

    @Override
    public Answers<String, Rule> rules(Namespace namespace) {
        return withAdmin(connected -> connected.rules(namespace));
    }

    @Override
    public Answers<String, Map<SourcePartition, Committed>> offsets(Collection<String> groups, boolean requireStable) {
        return withAdmin(connected -> requireStable ? connected.stableOffsets(groups) : connected.offsets(groups));
    }

    @Override
    public Answers<String, Set<String>> assignedTopics(Collection<String> groups) {
        return withAdmin(connected -> connected.assignedTopics(groups));
    }

    /** Connects with the reader first, which names the cause of a failure and limits the size of a response. */
    private <T> T withAdmin(Function<SourceAdmin, T> call) {
        SourceAdmin connected;
        synchronized (this) {
            var _ = metadata(List.of());
            if (admin == null) {
                admin = new SourceAdmin(properties);
            }
            connected = admin;
        }
        return call.apply(connected);
    }

    @Override
    public SourceReader reader() {
        return new KafkaReader(properties, turn);
    }

    private void disconnect() {
        if (current != null) {
            current.close();
            current = null;
        }
        if (admin != null) {
            admin.close();
            admin = null;
        }
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        disconnect();
    }
}
