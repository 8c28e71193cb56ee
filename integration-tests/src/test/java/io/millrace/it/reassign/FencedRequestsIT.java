package io.millrace.it.reassign;

import static io.millrace.it.reassign.MovingCluster.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.group.ClassicGroups;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.routing.Route;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.client.Consumer;
import io.millrace.client.GroupDescription;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.Replay;
import io.millrace.client.TopicPartition;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.PositionsRequest;
import io.millrace.it.load.Meanwhile;
import io.millrace.replication.state.ShardCommand;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An operator's requests reach partitions and groups that move between the two shards of a standalone broker. */
@Timeout(600)
@FullStage
class FencedRequestsIT {
    private static final String TOPIC = "moving";

    @Test
    void requestsWaitForTheEndOfACutover(@TempDir Path directory) {
        try (TestBroker broker = TestBroker.start(directory, "storage.shards=2");
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort())) {
            Reassigner mover = new Reassigner(broker);
            client.admin().createTopic(NewTopic.of(TOPIC, 1));
            mover.move(TOPIC, 0);
            try (Producer producer = client.newProducer();
                    Meanwhile moves = Meanwhile.run("moves", goesOn -> {
                        while (goesOn.getAsBoolean()) {
                            mover.move(TOPIC, 0);
                            mover.moveSlot("readers");
                        }
                    })) {
                for (int round = 0; round < 5; round++) {
                    producer.send(ProducerRecord.of(TOPIC, new byte[1])).join();
                    assertThat(client.admin().trimTopic(TOPIC, Map.of(0, (long) round)))
                            .containsEntry(0, (long) round);
                    useGroup(client, round);
                    useQueue(client);
                }
                moves.finish();
            }
            refuseOldMetadata(broker, mover);
            readPositions(broker.broker.core(), mover);

            long last = mover.begin(TOPIC, 0, mover.after(mover.shardOf(TOPIC, 0)));
            client.admin().deleteTopic(TOPIC);
            mover.awaitEnd(last);
            for (int shard : mover.metadata().image().servingShards()) {
                assertThat(broker.broker.core().partitions().shard(shard).partitions())
                        .isEmpty();
            }
            assertThat(broker.metric("millrace_reassignment_bytes_total")).isPositive();
            assertThat(broker.metrics())
                    .contains(
                            "millrace_reassignments_total{outcome=\"committed\"}",
                            "millrace_reassignments_running{step=\"cutover\"}");
            eventually("no fence").until(() -> broker.metric("millrace_reassignment_fenced_seconds") == 0);
        }
    }

    private static void useGroup(MillraceClient client, long logStart) {
        TopicPartition partition = new TopicPartition(TOPIC, 0);
        try (Consumer consumer = client.newConsumer()) {
            consumer.replay(Replay.of(partition.topic())
                    .partitions(partition.partition())
                    .group("readers")
                    .follow());
            consumer.commit(Map.of(partition, logStart + 1));
        }
        assertThat(client.groups().describe("readers").partitions())
                .extracting(GroupDescription.Partition::position)
                .containsExactly(logStart + 1);
    }

    private static void useQueue(MillraceClient client) {
        client.queues().create("jobs", TOPIC, true, QueueSettings.DEFAULT);
        client.queues().park("jobs", "key".getBytes(UTF_8), "test");
        eventually("the parked key")
                .until(() -> client.queues().describe("jobs").parked().size() == 1);
        client.queues().delete("jobs", false);
    }

    /** The former shard would answer as if the group had nothing on the partition. */
    private static void refuseOldMetadata(TestBroker broker, Reassigner mover) {
        Route old = new Route(mover.shardOf(TOPIC, 0), mover.metadata().image());
        mover.move(TOPIC, 0);
        ShardCommands commands = broker.broker.core().queues().admin().commands();
        long deadline = System.nanoTime() + MovingCluster.PATIENCE.toNanos();
        assertThatThrownBy(() -> commands.execute(old, new ShardCommand.DropGroup(new UUID(1, 1)), "group", deadline))
                .hasMessageContaining("SHARD_UNAVAILABLE");
    }

    /** A replica that lacks a move may be a former leader, so only such a replica has to commit an entry. */
    private static void readPositions(Core core, Reassigner mover) {
        ClassicGroups groups = core.groups().classic();
        long deadline = System.nanoTime() + MovingCluster.PATIENCE.toNanos();
        Route route = new Route(mover.shardOf(TOPIC, 0), mover.metadata().image());
        LongSupplier entries =
                () -> core.partitions().shard(route.shard()).stats().appliedIndex();
        eventually("a read without an entry").until(() -> {
            long before = entries.getAsLong();
            assertThat(groups.positions(Caller.BROKER, "readers", ClusterImage::servingShards, false, deadline))
                    .hasSize(1);
            return entries.getAsLong() == before;
        });

        long before = entries.getAsLong();
        PositionsRequest afterAnotherMove = PositionsRequest.newBuilder()
                .setShard(route.shard())
                .setGroupId(IdBytes.of(new UUID(1, 1)))
                .setArrivalVersion(route.arrivalVersion() + 1)
                .build();
        groups.commands().router().callBroker(0, PeerServiceGrpc.getPositionsMethod(), afterAnotherMove, deadline);
        assertThat(entries.getAsLong()).isGreaterThan(before);
    }
}
