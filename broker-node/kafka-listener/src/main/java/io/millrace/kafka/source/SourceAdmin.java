package io.millrace.kafka.source;

import com.google.common.collect.Maps;
import com.google.common.primitives.Longs;
import io.millrace.broker.access.Rule;
import io.millrace.broker.name.Namespace;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.security.Acls;
import io.millrace.kafka.settings.TopicSettings;
import io.millrace.mirror.source.Answers;
import io.millrace.mirror.source.MirrorSource.Committed;
import io.millrace.mirror.source.MirrorSource.GroupKind;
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
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.clients.admin.StreamsGroupDescription;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** Reads the settings, groups and ACLs of a source with Kafka's administration client. Thread safe; calls block. */
final class SourceAdmin implements AutoCloseable {
    /** The protocols of groups that commit offsets. A group without members may have none. */
    private static final Set<String> CONSUMERS = Set.of("", "consumer", "streams");

    /** Kafka 3.8 and 3.9 refuse requests for group configs, and get no further one for this time. */
    private static final Duration UNSUPPORTED_PAUSE = Duration.ofMinutes(10);

    private final ClientProperties properties;
    private final Admin admin;
    private volatile long noGroupConfigsUntilMillis;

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
                }
                boolean isSet = entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG;
                if (ours == null ? isSet : isLimited(entry.value(), ours.getValue())) {
                    skipped.put(entry.name(), entry.value());
                }
            }
        }
        return new SourceSettings(copied, skipped);
    }

    /** Whether a number was changed to fit its range here. The two ways to write "unlimited" do not count. */
    private static boolean isLimited(String value, String copied) {
        Long wanted = Longs.tryParse(value);
        Long used = Longs.tryParse(copied);
        return wanted != null && used != null && !wanted.equals(used) && wanted != Long.MAX_VALUE && used >= 0;
    }

    Map<String, GroupKind> groups() {
        Map<String, GroupKind> groups = new HashMap<>();
        listings()
                .forEach(group -> groups.put(
                        group.groupId(), type(group) == GroupType.SHARE ? GroupKind.SHARE : GroupKind.CONSUMER));
        return groups;
    }

    private List<GroupListing> listings() {
        return await(admin.listGroups().all()).stream()
                .filter(group -> CONSUMERS.contains(group.protocol()) || type(group) == GroupType.SHARE)
                .toList();
    }

    /** Classic groups count as consumer groups, because one call describes both. */
    private static GroupType type(GroupListing group) {
        return group.type()
                .filter(type -> type == GroupType.SHARE || type == GroupType.STREAMS)
                .orElse(GroupType.CONSUMER);
    }

    Answers<String, Map<SourcePartition, Committed>> shareOffsets(Collection<String> groups) {
        var result = admin.listShareGroupOffsets(Maps.toMap(groups, group -> new ListShareGroupOffsetsSpec()));
        return each(groups, group -> {
            Map<SourcePartition, Committed> offsets = new HashMap<>();
            awaitUnless(result.partitionsToOffsetInfo(group), GroupIdNotFoundException.class::isInstance)
                    .orElse(Map.of())
                    .forEach((partition, offset) -> offsets.put(
                            new SourcePartition(partition.topic(), partition.partition()),
                            offset == null
                                    ? new Committed(-1, -1, "")
                                    : new Committed(
                                            offset.startOffset(),
                                            -1,
                                            "",
                                            offset.lag().orElse(-1L))));
            return offsets;
        });
    }

    Answers<String, Map<String, String>> groupSettings(Predicate<String> matches) {
        if (SourceClient.nowMillis() < noGroupConfigsUntilMillis) {
            return Answers.none();
        }
        // A source that lists groups without their types is older than group configs.
        Stream<String> listed =
                listings().stream().filter(group -> group.type().isPresent()).map(GroupListing::groupId);
        List<String> names = Stream.concat(listed, configuredGroups())
                .filter(name -> !name.isEmpty() && matches.test(name))
                .distinct()
                .toList();
        Function<String, ConfigResource> resource = group -> new ConfigResource(ConfigResource.Type.GROUP, group);
        var configs =
                admin.describeConfigs(names.stream().map(resource).toList()).values();
        Answers<String, Optional<Config>> read = each(
                names,
                group -> awaitUnless(
                        Objects.requireNonNull(configs.get(resource.apply(group))),
                        InvalidRequestException.class::isInstance));
        Map<String, Map<String, String>> settings = new HashMap<>();
        read.values().forEach((group, config) -> config.ifPresent(found -> settings.put(group, setOnGroup(found))));
        if (settings.isEmpty() && !read.values().isEmpty()) {
            noGroupConfigsUntilMillis = SourceClient.nowMillis() + UNSUPPORTED_PAUSE.toMillis();
        }
        return new Answers<>(settings, read.problems());
    }

    /** A group can have configs before it exists. Kafka 4.1 lists those for a user who may describe the cluster's configs. */
    private Stream<String> configuredGroups() {
        var listed = admin.listConfigResources(Set.of(ConfigResource.Type.GROUP), new ListConfigResourcesOptions())
                .all();
        return awaitUnless(
                        listed,
                        cause ->
                                cause instanceof UnsupportedVersionException || cause instanceof AuthorizationException)
                .orElse(List.of())
                .stream()
                .map(ConfigResource::name);
    }

    private static Map<String, String> setOnGroup(Config config) {
        return config.entries().stream()
                .filter(entry ->
                        entry.source() == ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG && entry.value() != null)
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    Answers<String, Rule> rules(Namespace namespace) {
        var listed = admin.describeAcls(AclBindingFilter.ANY).values();
        Collection<AclBinding> acls = awaitUnless(listed, cause -> {
                    if (cause instanceof AuthorizationException) {
                        throw properties.unavailable(
                                "does not let the link's user read them. Allow it to describe the cluster.");
                    }
                    return cause instanceof SecurityDisabledException;
                })
                .orElse(List.of());
        Map<String, Rule> rules = new HashMap<>();
        Map<String, String> problems = new HashMap<>();
        for (AclBinding acl : acls) {
            try {
                if (!Acls.isWithoutEffect(acl)) {
                    rules.put(acl.toString(), Acls.rule(acl, namespace));
                }
            } catch (IllegalArgumentException e) {
                problems.put(acl.toString(), String.valueOf(e.getMessage()));
            }
        }
        return new Answers<>(rules, problems);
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
            awaitUnless(result.partitionsToOffsetAndMetadata(group), GroupIdNotFoundException.class::isInstance)
                    .orElse(Map.of())
                    .forEach((partition, offset) -> {
                        if (offset != null) {
                            offsets.put(
                                    new SourcePartition(partition.topic(), partition.partition()),
                                    new Committed(
                                            offset.offset(),
                                            offset.leaderEpoch().orElse(-1),
                                            offset.metadata()));
                        }
                    });
            return offsets;
        });
    }

    Answers<String, Set<String>> assignedTopics(Collection<String> groups) {
        Set<String> wanted = Set.copyOf(groups);
        // The group with the empty name cannot have members, and Kafka refuses to describe it.
        Map<GroupType, List<String>> byType = listings().stream()
                .filter(group ->
                        wanted.contains(group.groupId()) && !group.groupId().isEmpty())
                .filter(group -> !group.groupState().equals(Optional.of(GroupState.EMPTY)))
                .collect(Collectors.groupingBy(
                        SourceAdmin::type, Collectors.mapping(GroupListing::groupId, Collectors.toList())));
        Map<String, Supplier<Set<String>>> reads = new HashMap<>();
        admin.describeStreamsGroups(byType.getOrDefault(GroupType.STREAMS, List.of()))
                .describedGroups()
                .forEach((name, group) -> reads.put(name, () -> assigned(group, found -> topics(found))));
        admin.describeShareGroups(byType.getOrDefault(GroupType.SHARE, List.of()))
                .describedGroups()
                .forEach((name, group) -> reads.put(name, () -> assigned(group, found -> topics(found))));
        admin.describeConsumerGroups(byType.getOrDefault(GroupType.CONSUMER, List.of()))
                .describedGroups()
                .forEach((name, group) -> reads.put(name, () -> assigned(group, found -> topics(found))));
        return each(wanted, group -> reads.getOrDefault(group, Set::of).get());
    }

    private <T> Set<String> assigned(KafkaFuture<T> group, Function<T, Set<String>> topics) {
        return awaitUnless(group, GroupIdNotFoundException.class::isInstance)
                .map(topics)
                .orElse(Set.of());
    }

    private static Set<String> topics(ShareGroupDescription group) {
        return group.members().stream()
                .flatMap(member -> member.assignment().topicPartitions().stream())
                .map(TopicPartition::topic)
                .collect(Collectors.toSet());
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
        return awaitUnless(future, cause -> false).orElseThrow();
    }

    /** @param isAbsent whether a failure means only that there is no such value */
    private <T> Optional<T> awaitUnless(KafkaFuture<T> future, Predicate<Throwable> isAbsent) {
        try {
            // The client's own timeout is shorter.
            return Optional.of(future.get(2 * KafkaReader.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            if (isAbsent.test(cause)) {
                return Optional.empty();
            }
            throw properties.unavailable(cause);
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
