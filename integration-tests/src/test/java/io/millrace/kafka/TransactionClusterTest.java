package io.millrace.kafka;

import static io.millrace.kafka.TransactionClients.PATIENCE;
import static io.millrace.kafka.TransactionClients.begin;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.testing.FullStage;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.junit.jupiter.api.Test;

@FullStage
class TransactionClusterTest {
    @Test
    void transactionsSurviveTheLossOfTheirCoordinatorAndOfLeaders(
            @Shared TestCluster cluster, @UniqueName String keptId, @UniqueName String droppedId) throws Exception {
        cluster.broker(1).createTopic("in", 3);
        cluster.broker(1).createTopic("out", 3);
        TransactionClients clients = new TransactionClients(Map.of(
                "bootstrap.servers",
                cluster.brokers().stream()
                        .map(one -> "127.0.0.1:" + one.port("kafka"))
                        .toList()));
        try (Admin admin = Admin.create(clients.config());
                var kept = clients.producer(keptId, 600_000);
                var dropped = clients.producer(droppedId, 600_000);
                var consumer = clients.consumer(Map.of("group.id", "g", "max.poll.records", 1))) {
            begin(dropped, "in", "x", "y", "z");
            begin(kept, "in", "a", "b", "c");
            cluster.stop(admin.describeTransactions(List.of(keptId))
                    .description(keptId)
                    .get()
                    .coordinatorId());
            kept.commitTransaction();
            assertThat(clients.committed("in")).as("behind an open transaction").isEmpty();
            dropped.abortTransaction();

            consumer.subscribe(List.of("in"));
            await().atMost(PATIENCE).pollInSameThread().until(() -> {
                ExactlyOnceExample.process(consumer, kept, "out");
                return clients.committed("out").size() >= 3;
            });
            clients.awaitCommitted("out", "A", "B", "C");
            assertThat(consumer.committed(consumer.assignment()).values())
                    .hasSize(3)
                    .doesNotContainNull();
        }
    }

    @Test
    void anAbortAtAnyPartitionEndsTheWholeTransaction(@Shared TestCluster cluster, @UniqueName String name)
            throws Exception {
        cluster.broker(1).createTopic(name, 3);
        var clients = new TransactionClients(
                Map.of("bootstrap.servers", "127.0.0.1:" + cluster.broker(1).port("kafka")));
        try (Admin admin = Admin.create(clients.config());
                var other = clients.producer(name + "-other")) {
            for (int number = 0; number < 3; number++) {
                try (var stuck = clients.producer(name, 600_000)) {
                    begin(stuck, name, "x", "y", "z");
                    TransactionClients.abortOpen(admin, new TopicPartition(name, number));
                    assertThatThrownBy(stuck::commitTransaction).isInstanceOf(ProducerFencedException.class);
                }
            }
            begin(other, name, "a", "b", "c");
            other.commitTransaction();
            clients.awaitCommitted(name, "a", "b", "c");
        }
    }
}
