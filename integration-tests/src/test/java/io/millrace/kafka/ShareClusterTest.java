package io.millrace.kafka;

import static io.millrace.kafka.TransactionClients.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullStage
class ShareClusterTest {

    @Test
    void aShareGroupSurvivesTheLossOfItsCoordinatorAndOfLeaders(@Shared TestCluster cluster) throws Exception {
        List<String> servers = cluster.brokers().stream()
                .map(one -> "127.0.0.1:" + one.port("kafka"))
                .toList();
        try (var group = new ShareClients(Map.of("bootstrap.servers", servers), 3)) {
            group.set("share.record.lock.duration.ms", "3000");
            group.set("share.delivery.count.limit", "1000");
            group.send(900);
            for (int partition = 0; partition < 3; partition++) {
                group.reset(partition, 100);
            }
            var consumer = group.consumer();
            Set<String> received = new HashSet<>();
            Set<String> accepted = new HashSet<>();
            await().atMost(PATIENCE).pollInSameThread().until(() -> {
                accept(consumer, received, accepted);
                return !accepted.isEmpty();
            });
            cluster.stop(Objects.requireNonNull(group.admin
                            .describeShareGroups(List.of(group.name))
                            .all()
                            .get()
                            .get(group.name))
                    .coordinator()
                    .id());
            await().atMost(PATIENCE.multipliedBy(2)).pollInSameThread().until(() -> {
                accept(consumer, received, accepted);
                return received.size() >= 600 && group.lag() == 0;
            });
            assertThat(received).hasSize(600).allMatch(value -> Integer.parseInt(value) >= 300);
            assertThat(group.get("share.record.lock.duration.ms").value()).isEqualTo("3000");
        }
    }

    @Test
    void aShareGroupFollowsItsPartitionAndItsSlotToOtherShards(@TempDir Path directory) throws Exception {
        try (var broker = TestBroker.startWithKafka(directory, "storage.shards=2");
                var group = new ShareClients(broker.kafkaConfig(), 1)) {
            group.set("share.record.lock.duration.ms", "3000");
            group.set("share.delivery.count.limit", "1000");
            group.send(200);
            var consumer = group.consumer();
            var held = ShareClients.poll(consumer);
            Reassigner reassigner = new Reassigner(broker);
            reassigner.move(group.name, 0);
            reassigner.moveSlot(group.name);

            Set<String> received = new HashSet<>();
            Set<String> accepted = new HashSet<>();
            held.forEach(consumer::acknowledge);
            held.forEach(one -> received.add(one.value()));
            await().atMost(PATIENCE).pollInSameThread().until(() -> {
                accept(consumer, received, accepted);
                return received.size() == 200 && group.lag() == 0;
            });
            assertThat(group.get("share.record.lock.duration.ms").value()).isEqualTo("3000");
        }
    }

    private static void accept(
            KafkaShareConsumer<String, String> consumer, Set<String> received, Set<String> accepted) {
        var records = consumer.poll(Duration.ofMillis(100));
        for (var one : records) {
            received.add(one.value());
            consumer.acknowledge(one);
        }
        consumer.commitSync().forEach((partition, error) -> {
            if (error.isEmpty()) {
                // After an expired lock, the client may have a second copy in its buffer. That one cannot be accepted.
                records.records(partition.topicPartition())
                        .forEach(one -> assertThat(accepted.add(one.value()))
                                .as("%s is accepted once", one.value())
                                .isTrue());
            }
        });
    }
}
