package io.millrace.it.reassign;

import static io.millrace.it.reassign.MovingCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.metadata.scale.ShardChanges;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.PoisonException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.Queues;
import io.millrace.client.StartAt;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** In a cluster that has grown, no broker need have all partitions of a queue. Here each of two brokers has one. */
@FullStage
@Timeout(600)
class QueueWithoutReplicaIT {
    private static final String JOBS = "jobs";

    @Test
    void anyBrokerManagesTheWholeQueue(@TempDir Path directory) {
        try (TestCluster cluster = TestCluster.start(directory, 1);
                MillraceClient client =
                        Millrace.connect("127.0.0.1:" + cluster.broker(1).broker.grpcPort())) {
            client.admin().createTopic(NewTopic.of(JOBS, 2));
            client.admin().createTopic(NewTopic.of("letters", 1));
            Queues queues = client.queues();
            queues.create(JOBS, JOBS, true, QueueSettings.DEFAULT);
            moveToSecondBroker(cluster);

            kill(client, 1, 1);
            assertThatThrownBy(() -> queues.delete(JOBS, false)).hasMessageContaining("has 1 dead");
            kill(client, 0, 2);
            kill(client, 1, 3);
            assertThat(queues.dead(JOBS, 10)).hasSize(3);
            assertThat(queues.planPurgeDead(JOBS, "")).isEqualTo(3);
            assertThat(queues.rewind(JOBS, OptionalInt.empty(), StartAt.start(), true))
                    .hasSize(2);
            assertThat(queues.redrive(JOBS, new Queues.Redrive("", 2, false))).isEqualTo(2);
            assertThat(queues.describe(JOBS).partitions())
                    .extracting(QueueDescription.Partition::dead)
                    .containsExactly(0L, 1L);

            queues.alter(JOBS, QueueSettings.DEFAULT.withDeadLetterTopic("letters"));
            eventually("the copy").until(() -> dead(queues) == 0);
            assertThat(client.admin()
                            .describeTopic("letters")
                            .partitions()
                            .get(0)
                            .records())
                    .isEqualTo(1);
            queues.delete(JOBS, false);
        }
    }

    private static void moveToSecondBroker(TestCluster cluster) {
        Reassigner mover = new Reassigner(cluster.broker(1));
        mover.metadata().scale().setBalancing(false);
        cluster.join(2);
        eventually("broker 2").until(() -> mover.metadata().image().brokers().containsKey(2));
        int shard = ShardChanges.nextId(mover.metadata().image());
        mover.metadata().scale().addShard(shard, List.of(2));
        eventually("the new shard")
                .until(() -> mover.metadata().image().servingShards().contains(shard));
        mover.move(JOBS, 1, shard);
    }

    /** Adds a dead message to a partition. */
    private static void kill(MillraceClient client, int partition, int total) {
        try (Producer producer = client.newProducer();
                QueueWorker _ = client.work(JOBS).handle(message -> {
                    throw new PoisonException("on purpose");
                })) {
            producer.send(ProducerRecord.of(JOBS, new byte[1]).toPartition(partition))
                    .join();
            eventually("a dead message").until(() -> dead(client.queues()) == total);
        }
    }

    private static long dead(Queues queues) {
        return queues.describe(JOBS).partitions().stream()
                .mapToLong(QueueDescription.Partition::dead)
                .sum();
    }
}
