package io.millrace.broker.rpc.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.millrace.broker.group.state.GroupAction;
import io.millrace.broker.group.state.Held;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.name.Namespace;
import io.millrace.replication.state.PartitionId;
import io.millrace.v1.OwnedPartition;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class GroupWireTest {
    private static final UUID TOPIC = new UUID(1, 1);

    /** After a start, the metadata can be older than the group. */
    @Test
    void aMemberKeepsAnAddedPartitionThatTheMetadataLacks() {
        GroupWire wire = new GroupWire(
                new Partitions(GroupWireTest::imageWithOnePartition, shard -> null, Routes.alone(1, shard -> null)),
                new Random(1));
        List<Held> owned = List.of(new Held(new PartitionId(TOPIC, 0), 4), new Held(new PartitionId(TOPIC, 1), 5));

        assertThat(wire.message(new GroupAction.Welcome(1, new UUID(2, 2), 1_000_000_000, owned))
                        .getWelcome()
                        .getOwnedList())
                .extracting(OwnedPartition::getTopic, OwnedPartition::getPartition, OwnedPartition::getOwnerEpoch)
                .containsExactly(tuple("orders", 0, 4L), tuple("orders", 1, 5L));
    }

    private static ClusterImage imageWithOnePartition() {
        Topic.Partition only =
                new Topic.Partition(KeyRange.divide(1).get(0), List.of(), List.of(new Topic.Link(1, 0, 0)));
        Topic topic = new Topic(
                TOPIC,
                Namespace.DEFAULT,
                "orders",
                Topic.State.LIVE,
                Placement.RANGES,
                1,
                List.of(only),
                Map.of(),
                Map.of(),
                List.of(),
                Map.of());
        ClusterImage empty = ClusterImage.EMPTY;
        return new ClusterImage(
                empty.clusterId(),
                empty.version(),
                empty.brokers(),
                empty.shards(),
                TopicSet.of(List.of(topic)),
                empty.slots(),
                0,
                empty.formats(),
                empty.access(),
                empty.namespaces(),
                empty.layout(),
                empty.quotas(),
                empty.backups(),
                empty.links(),
                0);
    }
}
