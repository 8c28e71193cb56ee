package io.millrace.mirror.control;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.mirror.MirrorChanges;
import io.millrace.mirror.source.SourceCluster;
import io.millrace.mirror.source.SourceTopic;
import io.millrace.v1.DescribeLinkRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The topics of a link that one response describes. Pure.
 *
 * @param created the topics that the link mirrors or has mirrored
 * @param pending the source's topics that it has yet to create
 */
record LinkPage(List<Topic> created, List<SourceTopic> pending, boolean hasMore) {
    static final int MAX_TOPICS = 1_000;

    /** The state of each is read from its leader. A larger topic has a page of its own. */
    static final int MAX_PARTITIONS = 10_000;

    /**
     * Faults: UNKNOWN_TOPIC.
     *
     * @param source null: it has not responded yet
     */
    static LinkPage of(
            LinkEntry link, ClusterImage image, @Nullable SourceCluster source, DescribeLinkRequest request) {
        Map<String, Topic> allCreated = new HashMap<>();
        MirrorChanges.topicsOf(image, link.name()).forEach(topic -> allCreated.put(topic.name(), topic));
        Map<String, SourceTopic> allPending = new HashMap<>();
        if (source != null) {
            new LinkPlan(link, image, source)
                    .uncreated()
                    .forEach(topic -> allPending.put(link.target(topic.name()).name(), topic));
        }
        SortedSet<String> names = new TreeSet<>(allCreated.keySet());
        names.addAll(allPending.keySet());
        if (!request.getTopic().isEmpty()) {
            names.removeIf(name -> !name.equals(request.getTopic()));
            if (names.isEmpty()) {
                throw LinkReport.unknownTopic(link, request.getTopic());
            }
        }
        names.removeIf(name -> name.compareTo(request.getAfter()) <= 0);

        int maxTopics = request.getPageSize() <= 0 ? MAX_TOPICS : Math.min(MAX_TOPICS, request.getPageSize());
        List<Topic> created = new ArrayList<>();
        List<SourceTopic> pending = new ArrayList<>();
        int partitions = 0;
        for (String name : names) {
            Topic topic = allCreated.get(name);
            int size = created.size() + pending.size();
            partitions += topic == null ? 0 : topic.partitions().size();
            if (size == maxTopics || (size > 0 && partitions > MAX_PARTITIONS)) {
                return new LinkPage(created, pending, true);
            }
            if (topic == null) {
                pending.add(Objects.requireNonNull(allPending.get(name)));
            } else {
                created.add(topic);
            }
        }
        return new LinkPage(created, pending, false);
    }
}
