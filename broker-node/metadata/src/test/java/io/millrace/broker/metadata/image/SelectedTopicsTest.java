package io.millrace.broker.metadata.image;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.name.Namespace;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;

final class SelectedTopicsTest {
    @Seeds(20)
    void hasWhatASearchOfAllTopicsFinds(long seed) {
        Random random = new Random(seed);
        List<Topic> checked = new ArrayList<>();
        SelectedTopics growing = new SelectedTopics(topic -> {
            checked.add(topic);
            return topic.config().containsKey("wanted");
        });
        TopicSet topics = TopicSet.EMPTY;
        for (int round = 0; round < 50; round++) {
            int changes = random.nextInt(5);
            for (int i = 0; i < changes; i++) {
                UUID id = new UUID(1, random.nextInt(20));
                topics = random.nextInt(3) == 0 ? topics.without(id) : topics.with(topic(id, random.nextBoolean()));
            }
            checked.clear();
            assertThat(growing.in(topics))
                    .containsExactlyInAnyOrderElementsOf(topics.all().stream()
                            .filter(topic -> topic.config().containsKey("wanted"))
                            .toList());
            assertThat(checked).hasSizeLessThanOrEqualTo(changes);
        }
    }

    private static Topic topic(UUID id, boolean isWanted) {
        return new Topic(
                id,
                Namespace.DEFAULT,
                "topic-" + id,
                Topic.State.LIVE,
                Placement.RANGES,
                1,
                List.of(),
                isWanted ? Map.of("wanted", "") : Map.of(),
                Map.of(),
                List.of(),
                Map.of());
    }
}
