package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@FullStage
final class ListReassignmentsTest {
    /** At the broker's copy rate, the reassignment would take four minutes. */
    @Test
    @Timeout(120)
    void listsAPartitionWhileItMoves(@TempDir Path directory) throws Exception {
        try (TestBroker broker = TestBroker.startWithKafka(directory, "storage.shards=2", "cluster.copy-rate=64KiB");
                Admin admin = Admin.create(broker.kafkaConfig());
                KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                        broker.kafkaConfig(), new ByteArraySerializer(), new ByteArraySerializer())) {
            admin.createTopics(List.of(new NewTopic("orders", 2, (short) 1)))
                    .all()
                    .get();
            for (int i = 0; i < 32; i++) {
                producer.send(new ProducerRecord<>("orders", 1, null, new byte[512 << 10]))
                        .get();
            }
            Reassigner moves = new Reassigner(broker.core().metadata());

            long id = moves.begin("orders", 1, moves.after(moves.shardOf("orders", 1)));

            assertThat(admin.listPartitionReassignments().reassignments().get())
                    .hasSize(1)
                    .hasEntrySatisfying(new TopicPartition("orders", 1), one -> {
                        assertThat(one.replicas()).containsExactly(1);
                        assertThat(one.addingReplicas()).isEmpty();
                    });
            assertThat(admin.listPartitionReassignments(
                                    Set.of(new TopicPartition("orders", 0), new TopicPartition("absent", 1)))
                            .reassignments()
                            .get())
                    .isEmpty();
            moves.metadata().scale().cancel(id, "It is no longer needed.");
            assertThat(admin.listPartitionReassignments().reassignments().get()).isEmpty();
        }
    }
}
