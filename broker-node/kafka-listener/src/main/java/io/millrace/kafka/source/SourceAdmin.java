package io.millrace.kafka.source;

import io.millrace.error.FaultException;
import io.millrace.kafka.settings.TopicSettings;
import io.millrace.mirror.source.Answers;
import io.millrace.mirror.source.MirrorSource.Committed;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceSettings;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.StreamsGroupDescription;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** Reads the settings and the groups of a source with Kafka's administration client. Thread safe; calls block. */
final class SourceAdmin implements AutoCloseable {
    /** The protocols of groups that commit offsets. A group without members may have none. */
    private static final Set<String> CONSUMERS = Set.of("", "consumer", "streams");

    private final ClientProperties properties;
    private final Admin admin;

    SourceAdmin(ClientProperties properties) {
        this.properties = properties;
        Map<String, Object> values = new HashMap<>(properties.values());
        values.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) KafkaReader.TIMEOUT.toMillis());
        values.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, (int) KafkaReader.TIMEOUT.toMillis());
        try {
            admin = Admin.create(values);
        } catch (RuntimeException e) {
            throw properties.invalid(e);
        }
    }

    Answers<String, SourceSettings> settings(Collection<String> topics, int maxBatchBytes) {
        Function<String, ConfigResource> resource = topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic);
        var configs =
                admin.describeConfigs(topics.stream().map(resource).toList()).values();
        return each(topics, topic -> settings(await(configs, resource.apply(topic)), maxBatchBytes));
    }

    private static SourceSettings settings(Config config, int maxBatchBytes) {
        Map<String, String> copied = new HashMap<>();
        Map<String, String> skipped = new HashMap<>();
        for (ConfigEntry entry : config.entries()) {
            if (entry.value() != null) {
                Map.Entry<String, String> ours = TopicSettings.copied(entry.name(), entry.value(), maxBatchBytes);
                if (ours != null) {
                    copied.put(ours.getKey(), ours.getValue());
                } else if (entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG) {
                    skipped.put(entry.name(), entry.value());
                }
            }
        }
        return new SourceSettings(copied, skipped);
    }

    List<String> groups() {
        return listings().stream().map(GroupListing::groupId).sorted().toList();
    }

    private List<GroupListing> listings() {
        return await(admin.listGroups().all()).stream()
                .filter(group ->
                        CONSUMERS.contains(group.protocol()) && !group.type().equals(Optional.of(GroupType.SHARE)))
                .toList();
    }

    Answers<String, Map<SourcePartition, Committed>> offsets(Collection<String> groups) {
        return offsets(groups, false);
    }

    /** The client omits an offset that is not stable, without an error. A second request finds those. */
    Answers<String, Map<SourcePartition, Committed>> stableOffsets(Collection<String> groups) {
        var any = offsets(groups, false);
        var stable = offsets(groups, true);
        Map<String, Map<SourcePartition, Committed>> values = new HashMap<>(stable.values());
        Map<String, String> problems = new HashMap<>(any.problems());
        problems.putAll(stable.problems());
        stable.values().forEach((group, offsets) -> {
            if (!offsets.keySet()
                    .containsAll(any.values().getOrDefault(group, Map.of()).keySet())) {
                problems.put(group, "An open transaction at the source is committing offsets of the group.");
            }
        });
        values.keySet().removeAll(problems.keySet());
        return new Answers<>(values, problems);
    }

    private Answers<String, Map<SourcePartition, Committed>> offsets(Collection<String> groups, boolean requireStable) {
        Map<String, ListConsumerGroupOffsetsSpec> all = new HashMap<>();
        groups.forEach(group -> all.put(group, new ListConsumerGroupOffsetsSpec()));
        var result =
                admin.listConsumerGroupOffsets(all, new ListConsumerGroupOffsetsOptions().requireStable(requireStable));
        return each(groups, group -> {
            Map<SourcePartition, Committed> offsets = new HashMap<>();
            await(result.partitionsToOffsetAndMetadata(group)).forEach((partition, offset) -> {
                if (offset != null) {
                    offsets.put(
                            new SourcePartition(partition.topic(), partition.partition()),
                            new Committed(offset.offset(), offset.leaderEpoch().orElse(-1), offset.metadata()));
                }
            });
            return offsets;
        });
    }

    Answers<String, Set<String>> assignedTopics(Collection<String> groups) {
        Set<String> wanted = Set.copyOf(groups);
        Map<Boolean, List<String>> byKind = listings().stream()
                .filter(group -> wanted.contains(group.groupId()))
                .collect(Collectors.groupingBy(
                        group -> group.type().equals(Optional.of(GroupType.STREAMS)),
                        Collectors.mapping(GroupListing::groupId, Collectors.toList())));
        var streams = admin.describeStreamsGroups(byKind.getOrDefault(true, List.of()))
                .describedGroups();
        var consumers = admin.describeConsumerGroups(byKind.getOrDefault(false, List.of()))
                .describedGroups();
        return each(wanted, group -> {
            if (streams.containsKey(group)) {
                return topics(await(streams, group));
            }
            return consumers.containsKey(group) ? topics(await(consumers, group)) : Set.of();
        });
    }

    private Set<String> topics(ConsumerGroupDescription group) {
        Set<String> topics = group.members().stream()
                .flatMap(member -> member.assignment().topicPartitions().stream())
                .map(TopicPartition::topic)
                .collect(Collectors.toSet());
        if (!group.members().isEmpty() && group.groupState() != GroupState.STABLE) {
            // During a rebalance the assignments are incomplete.
            var committed = offsets(List.of(group.groupId()));
            if (!committed.problems().isEmpty()) {
                throw properties.unavailable("is rebalancing the group. Try again.");
            }
            committed.values().values().forEach(offsets -> offsets.keySet().forEach(one -> topics.add(one.topic())));
        }
        return topics;
    }

    private static Set<String> topics(StreamsGroupDescription group) {
        Set<String> topics = new HashSet<>();
        if (!group.members().isEmpty()) {
            group.subtopologies().forEach(part -> {
                topics.addAll(part.sourceTopics());
                topics.addAll(part.repartitionSourceTopics().keySet());
                topics.addAll(part.stateChangelogTopics().keySet());
            });
        }
        return topics;
    }

    private static <V> Answers<String, V> each(Collection<String> names, Function<String, V> read) {
        Map<String, V> values = new HashMap<>();
        Map<String, String> problems = new HashMap<>();
        for (String name : names) {
            try {
                values.put(name, read.apply(name));
            } catch (FaultException e) {
                problems.put(name, e.fault().message());
            }
        }
        return new Answers<>(values, problems);
    }

    private <K, T> T await(Map<K, KafkaFuture<T>> futures, K key) {
        return await(Objects.requireNonNull(futures.get(key)));
    }

    private <T> T await(KafkaFuture<T> future) {
        try {
            // The client's own timeout is shorter.
            return future.get(2 * KafkaReader.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw properties.unavailable(Objects.requireNonNullElse(e.getCause(), e));
        } catch (TimeoutException e) {
            throw properties.unavailable(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw properties.unavailable(e);
        }
    }

    @Override
    public void close() {
        admin.close(Duration.ofMillis(1));
    }
}
