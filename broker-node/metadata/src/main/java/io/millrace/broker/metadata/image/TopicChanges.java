package io.millrace.broker.metadata.image;

import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Changes an existing topic in a {@link ClusterImage}. Pure; changes are idempotent. */
public final class TopicChanges {
    private TopicChanges() {}

    /**
     * Changes to the settings of a topic, which the caller has checked.
     *
     * @param foreign settings of another protocol to be stored
     * @param foreignReset settings of another protocol to be removed
     */
    public record Settings(
            Map<String, String> set, Set<String> reset, Map<String, String> foreign, Set<String> foreignReset) {
        public Settings {
            set = Map.copyOf(set);
            reset = Set.copyOf(reset);
            foreign = Map.copyOf(foreign);
            foreignReset = Set.copyOf(foreignReset);
        }

        /** Whether the change needs {@link Formats#SECOND}. */
        public boolean hasForeign() {
            return !foreign.isEmpty() || !foreignReset.isEmpty();
        }
    }

    public static Outcome alter(ClusterImage image, UUID id, Settings change) {
        Topic topic = image.topic(id);
        if (topic == null || topic.state() == Topic.State.DELETING) {
            return unknown(id);
        }
        Topic next = topic.withConfig(
                changed(topic.config(), change.set(), change.reset()),
                changed(topic.foreignConfig(), change.foreign(), change.foreignReset()));
        return next.equals(topic) ? new Outcome.Unchanged() : new Outcome.Changed(image.withTopic(next), -1);
    }

    private static Map<String, String> changed(Map<String, String> before, Map<String, String> set, Set<String> reset) {
        Map<String, String> next = new HashMap<>(before);
        reset.forEach(next::remove);
        next.putAll(set);
        return next;
    }

    /**
     * Adds partitions, so that the topic has {@code count}. They can be used once their shards have created them, which
     * {@link ClusterImage#ready} confirms.
     *
     * @param epochBases of the new partitions, by shard; missing: 0
     */
    public static Outcome addPartitions(ClusterImage image, UUID id, int count, Map<Integer, Integer> epochBases) {
        Topic topic = image.topic(id);
        if (topic == null || topic.state() == Topic.State.DELETING) {
            return unknown(id);
        }
        int before = topic.partitions().size();
        if (count == before && topic.isGrowing()) {
            return new Outcome.Unchanged(); // a retry
        }
        String reason = refusal(topic, count, image.formats());
        if (reason != null) {
            return new Outcome.Refused(Fault.of(ErrorCode.INVALID_REQUEST, topic.resource(), reason));
        }
        List<KeyRange> ranges = topic.placement() == Placement.RANGES
                ? KeyRange.split(
                        topic.partitions().stream().map(Topic.Partition::keys).toList(), count)
                : KeyRange.divide(count);
        List<Topic.Partition> all = new ArrayList<>(count);
        for (Topic.Partition partition : topic.partitions()) {
            all.add(new Topic.Partition(ranges.get(all.size()), partition.parents(), partition.chain()));
        }
        all.addAll(ClusterImage.partitions(ranges.subList(before, count), image.emptiest(count - before), epochBases));
        return new Outcome.Changed(image.withTopic(topic.growing(all)), -1);
    }

    /**
     * As {@link ClusterImage#ready}, but without an effect if partitions were added since the confirmed ones.
     *
     * @param created the number of partitions that the shards have created; 0: all
     */
    public static Outcome ready(ClusterImage image, UUID id, int created) {
        Topic topic = image.topic(id);
        boolean isOutdated = topic != null
                && topic.state() == Topic.State.LIVE
                && created > 0
                && created < topic.partitions().size();
        return isOutdated ? new Outcome.Unchanged() : image.ready(id);
    }

    private static @Nullable String refusal(Topic topic, int count, int formats) {
        int before = topic.partitions().size();
        if (topic.state() == Topic.State.CREATING) {
            return "The topic is being created. Try again in a moment.";
        }
        if (count <= before) {
            return "The topic has " + before + " partitions, and partitions can only be added: " + count
                    + " is not more.";
        }
        if (topic.placement() == Placement.RANGES && formats < Formats.THIRD) {
            return "Adding partitions to a topic with placement RANGES needs formats 3. When all brokers run this"
                    + " release, run: millrace cluster finalize";
        }
        for (QueueEntry queue : topic.queues().values()) {
            if (queue.state() != QueueEntry.State.LIVE) {
                return "Queue " + queue.name() + " is being created or deleted. Try again in a moment.";
            }
            if (queue.settings().keyed()) {
                return "Queue " + queue.name() + " delivers the messages of a key in their order: with more partitions,"
                        + " later messages of a key would not wait for earlier ones. Only topics whose queues are"
                        + " unordered can get more partitions.";
            }
        }
        return null;
    }

    private static Outcome unknown(UUID id) {
        return new Outcome.Refused(
                Fault.of(ErrorCode.UNKNOWN_TOPIC, "topic/" + id, "There is no such topic, or it is being deleted."));
    }
}
