package io.millrace.broker.metadata.image;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.name.Namespace;
import io.millrace.testing.Seeds;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/** Against a map, with seeds. */
final class TopicSetTest {
    private static final int STEPS = 3_000;
    private static final int IDS = 2_000;

    @Seeds(5)
    void isWhatAMapIsAndKnowsWhatDiffers(long seed) {
        Random random = new Random(seed);
        Map<UUID, Topic> model = new HashMap<>();
        Map<UUID, Topic> modelBefore = Map.of();
        TopicSet topics = TopicSet.EMPTY;
        TopicSet before = topics;
        for (int step = 0; step < STEPS; step++) {
            UUID id = new UUID(0, random.nextInt(IDS));
            if (random.nextInt(3) == 0) {
                model.remove(id);
                topics = topics.without(id);
            } else {
                Topic topic = topic(id, 1 + random.nextInt(5), random.nextBoolean());
                model.put(id, topic);
                topics = topics.with(topic);
            }
            if (random.nextInt(100) == 0) {
                assertThat(topics.differingFrom(before)).isEqualTo(differing(model, modelBefore));
                before = topics;
                modelBefore = Map.copyOf(model);
            }
        }
        assertThat(topics.all()).containsExactlyInAnyOrderElementsOf(model.values());
        assertThat(topics.size()).isEqualTo(model.size());
        assertThat(topics).isEqualTo(TopicSet.of(model.values())).isNotEqualTo(TopicSet.EMPTY);
        Map<Integer, Integer> counts = new HashMap<>();
        Set<Topic> withQueues = new HashSet<>();
        for (int i = 0; i < IDS; i++) {
            Topic topic = model.get(new UUID(0, i));
            boolean hasQueue = topic != null && !topic.queues().isEmpty();
            assertThat(topics.get(new UUID(0, i))).isEqualTo(topic);
            assertThat(topics.get(Namespace.DEFAULT.qualify("topic-" + i))).isEqualTo(topic);
            assertThat(topics.ofQueue(Namespace.DEFAULT.qualify("queue-" + i))).isEqualTo(hasQueue ? topic : null);
            if (topic != null) {
                topic.partitions().forEach(partition -> counts.merge(partition.shard(), 1, Integer::sum));
            }
            if (hasQueue) {
                withQueues.add(topic);
            }
        }
        assertThat(topics.partitionsOfShards()).isEqualTo(counts);
        assertThat(topics.withQueues()).containsExactlyInAnyOrderElementsOf(withQueues);
    }

    private static Set<UUID> differing(Map<UUID, Topic> some, Map<UUID, Topic> others) {
        Set<UUID> ids = new HashSet<>(some.keySet());
        ids.addAll(others.keySet());
        ids.removeIf(id -> Objects.equals(some.get(id), others.get(id)));
        return ids;
    }

    private static Topic topic(UUID id, int partitions, boolean hasQueue) {
        long number = id.getLeastSignificantBits();
        List<KeyRange> ranges = KeyRange.divide(partitions);
        QueueEntry queue = new QueueEntry(
                new UUID(1, number), "queue-" + number, QueueEntry.State.LIVE, true, QueueEntry.Settings.DEFAULT);
        return new Topic(
                id,
                Namespace.DEFAULT,
                "topic-" + number,
                Topic.State.LIVE,
                Placement.RANGES,
                1,
                IntStream.range(0, partitions)
                        .mapToObj(i ->
                                new Topic.Partition(ranges.get(i), List.of(), List.of(new Topic.Link(1 + i % 3, 0, 0))))
                        .toList(),
                Map.of(),
                Map.of(),
                List.of(),
                hasQueue ? Map.of(queue.name(), queue) : Map.of());
    }
}
