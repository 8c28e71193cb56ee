package io.millrace.kafka.group;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.Namespace;
import io.millrace.kafka.group.state.NamedPartition;
import io.millrace.kafka.group.state.TopicLookup;
import io.millrace.replication.state.PartitionId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The live topics of a namespace in one metadata image. Caches its results; not thread safe. */
final class NamespaceTopics implements TopicLookup {
    private final ClusterImage image;
    private final Namespace namespace;
    private final Map<String, List<NamedPartition>> partitions = new HashMap<>();
    private final Map<String, List<String>> matches = new HashMap<>();

    NamespaceTopics(ClusterImage image, Namespace namespace) {
        this.image = image;
        this.namespace = namespace;
    }

    @Override
    public List<NamedPartition> partitions(String name) {
        Topic topic = image.topic(namespace.qualify(name));
        if (topic == null || topic.state() != Topic.State.LIVE) {
            return List.of();
        }
        return partitions.computeIfAbsent(
                name,
                any -> IntStream.range(0, topic.partitions().size())
                        .mapToObj(number -> new NamedPartition(topic.name(), new PartitionId(topic.id(), number)))
                        .toList());
    }

    /** Returns the topics that match a pattern, and that the caller may describe. */
    Set<String> matching(String pattern, Caller caller) {
        return matches.computeIfAbsent(pattern, this::matching).stream()
                .filter(name -> caller.may(Operation.DESCRIBE, Resource.topic(name)))
                .collect(Collectors.toSet());
    }

    private List<String> matching(String pattern) {
        return image.topicsByName(namespace).stream()
                .filter(topic -> topic.state() == Topic.State.LIVE)
                .map(Topic::name)
                .filter(TopicPattern.compile(pattern))
                .toList();
    }
}
