package io.millrace.broker.metadata.topic;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static io.millrace.broker.metadata.image.ClusterImageTest.formed;
import static io.millrace.broker.metadata.image.ClusterImageTest.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.NewTopic;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.scale.ReassignmentChanges;
import io.millrace.testing.Seeds;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

class EpochBasesTest {
    private static final int SHARDS = 4;

    @Seeds(5)
    void theEpochOfAPartitionNeverFallsWhenItsTopicIsCreatedAgain(long seed) {
        Random random = new Random(seed);
        long[] terms = new long[SHARDS + 1];
        Arrays.fill(terms, 1);
        ClusterImage image = changed(formed(SHARDS).raiseFormats(Formats.NEWEST));
        long highest = 0;
        for (int round = 0; round < 100; round++) {
            Map<Integer, Integer> bases = EpochBases.of(image, shard -> terms[shard]);
            NewTopic wanted = topic(2L * round, "t", 1).withEpochBases(bases);
            image = changed(TopicChanges.ready(changed(TopicChanges.create(image, wanted)), wanted.id()));
            image = changed(TopicChanges.addPartitions(image, wanted.id(), 2, bases));
            Topic topic = Objects.requireNonNull(image.topic(wanted.id()));
            for (Topic.Partition partition : topic.partitions()) {
                assertThat(epoch(partition, terms)).isGreaterThanOrEqualTo(highest);
            }
            terms[1 + random.nextInt(SHARDS)] += random.nextInt(4);
            for (Topic.Partition partition : topic.partitions()) {
                highest = Math.max(highest, epoch(partition, terms));
            }
            image = changed(TopicChanges.gone(changed(TopicChanges.delete(image, wanted.id())), wanted.id()));
            image = changed(TopicChanges.create(image, topic(2L * round + 1, "other-" + round, 1))); // takes the place
        }
    }

    private static long epoch(Topic.Partition partition, long[] terms) {
        return partition.chain().get(0).epochBase() + terms[partition.shard()];
    }

    @Test
    void newClustersHaveNoBases() {
        assertThat(EpochBases.of(changed(formed(SHARDS).raiseFormats(Formats.NEWEST)), shard -> 1))
                .isEmpty();
    }

    @Test
    void aNewPartitionCanMoveHoweverManyOthersHaveMoved() {
        ClusterImage image = changed(formed(SHARDS).raiseFormats(Formats.NEWEST));
        ClusterImage worn = image.next()
                .layout(image.layout().withEpochFloor(Long.MAX_VALUE))
                .build();

        assertThat(EpochBases.of(worn, shard -> 9).values())
                .hasSize(SHARDS)
                .allMatch(base -> base > 0 && (Integer.MAX_VALUE - base) / ReassignmentChanges.EPOCH_GAP > 32_000);
    }
}
