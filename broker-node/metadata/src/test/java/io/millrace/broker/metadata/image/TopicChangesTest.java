package io.millrace.broker.metadata.image;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static io.millrace.broker.metadata.image.ClusterImageTest.formed;
import static io.millrace.broker.metadata.image.ClusterImageTest.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ClusterImage.NewTopic;
import io.millrace.broker.name.Namespace;
import io.millrace.record.KeyRanges;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Added partitions, and the names of topics. */
class TopicChangesTest {
    private static final UUID ID = new UUID(2, 1);
    private static final long STEP = KeyRange.END / 1_000;

    private static ClusterImage grown(int from, int... counts) {
        ClusterImage image =
                changed(TopicChanges.create(changed(formed(3).raiseFormats(Formats.NEWEST)), topic(1, "a", from)));
        for (int count : counts) {
            image = changed(TopicChanges.addPartitions(changed(TopicChanges.ready(image, ID)), ID, count, Map.of()));
        }
        return image;
    }

    private static List<Topic.Partition> partitions(ClusterImage image, UUID id) {
        return Objects.requireNonNull(image.topic(id)).partitions();
    }

    /** Routes as producers do. */
    private static int owner(List<Topic.Partition> partitions, long coordinate) {
        int[] lows = partitions.stream().mapToInt(one -> (int) one.keys().low()).toArray();
        int owner = KeyRanges.of(lows).partition((int) coordinate);
        assertThat(partitions.get(owner).keys().contains(coordinate)).isTrue();
        return owner;
    }

    @Test
    void keysOfARangesTopicMoveOnlyToAddedPartitions() {
        List<Topic.Partition> before = partitions(grown(6), ID);
        List<Topic.Partition> after = partitions(grown(6, 9), ID);
        assertThat(after).hasSize(9);
        int moved = 0;
        for (long coordinate = 0; coordinate < KeyRange.END; coordinate += STEP) {
            if (owner(after, coordinate) != owner(before, coordinate)) {
                assertThat(owner(after, coordinate)).isGreaterThanOrEqualTo(6);
                moved++;
            }
        }
        assertThat(moved).as("three of twelve halves").isBetween(240, 260);
    }

    @Test
    void aPowerOfTwoGrowsIntoTheRangesOfANewTopic() {
        assertThat(partitions(grown(2, 3, 7, 16), ID))
                .extracting(Topic.Partition::keys)
                .containsExactlyElementsOf(KeyRange.divide(16));
    }

    @Test
    void aTopicBesideAGrownOneHasEachKeyInTheSameShard() {
        for (int count : List.of(5, 10)) {
            NewTopic beside = new NewTopic(
                    new UUID(2, 2),
                    Namespace.DEFAULT,
                    "b",
                    count,
                    1,
                    Placement.RANGES,
                    Map.of(),
                    Map.of(),
                    List.of(),
                    ID);
            ClusterImage image = changed(TopicChanges.create(grown(3, 5), beside));
            List<Topic.Partition> first = partitions(image, ID);
            List<Topic.Partition> second = partitions(image, beside.id());
            for (long coordinate = 0; coordinate < KeyRange.END; coordinate += STEP) {
                assertThat(second.get(owner(second, coordinate)).shard())
                        .isEqualTo(first.get(owner(first, coordinate)).shard());
            }
        }
    }

    @Test
    void aNameMayStartWithTwoUnderscores() {
        assertThat(changed(TopicChanges.create(formed(1), topic(1, "__heartbeat", 1)))
                        .topic(ID))
                .isNotNull();
    }
}
