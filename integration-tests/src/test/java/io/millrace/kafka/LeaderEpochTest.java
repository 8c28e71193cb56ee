package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients compare the epoch of a position with those of the partition, and replay or skip records if it is wrong. */
@FullStage
class LeaderEpochTest {
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);

    private static final String SHARDS = "storage.shards=3";

    @TempDir
    private Path directory;

    @Test
    void anOffsetHasTheEpochOfItsRecordNotOfTheLastOne() throws Exception {
        append(0);
        append(1); // each start of the broker begins a new epoch
        try (TestBroker broker = TestBroker.startWithKafka(directory, SHARDS);
                Admin admin = Admin.create(broker.kafkaConfig())) {
            int first = found(admin, OffsetSpec.earliest()).leaderEpoch().orElseThrow();
            int second = found(admin, OffsetSpec.forTimestamp(2)).leaderEpoch().orElseThrow();
            assertThat(second).isGreaterThan(first);
            assertThat(found(admin, OffsetSpec.latest()).leaderEpoch()).hasValue(second);
        }
    }

    @Test
    void aNewPartitionStartsWithAnEpochThatCountsTheTermsOfAllShards() throws Exception {
        TestBroker.startWithKafka(directory, SHARDS).close();
        append(0);
        try (TestBroker broker = TestBroker.startWithKafka(directory, SHARDS);
                Admin admin = Admin.create(broker.kafkaConfig())) {
            // The record was written after the second start, when each of the three shards had had two terms.
            assertThat(found(admin, OffsetSpec.earliest()).leaderEpoch().orElseThrow())
                    .isGreaterThanOrEqualTo(4);
            int before = found(admin, OffsetSpec.latest()).leaderEpoch().orElseThrow();
            admin.deleteTopics(List.of(PARTITION.topic())).all().get(30, TimeUnit.SECONDS);
            admin.createTopics(List.of(new NewTopic(PARTITION.topic(), 1, (short) 1)))
                    .all()
                    .get(30, TimeUnit.SECONDS);
            Topic topic = broker.core().partitions().topic(Caller.BROKER, PARTITION.topic());
            Topic.Link link = topic.partitions().get(0).chain().get(0);
            assertThat(link.epochBase()
                            + broker.core().partitions().leader(link.shard()).term())
                    .isGreaterThan(before);
        }
    }

    private void append(long offset) throws Exception {
        try (TestBroker broker = TestBroker.startWithKafka(directory, SHARDS);
                KafkaProducer<String, String> producer =
                        new KafkaProducer<>(broker.kafkaConfig(), new StringSerializer(), new StringSerializer())) {
            assertThat(producer.send(new ProducerRecord<>(PARTITION.topic(), 0, offset + 1, "k", "v"))
                            .get(30, TimeUnit.SECONDS)
                            .offset())
                    .isEqualTo(offset);
        }
    }

    private static ListOffsetsResultInfo found(Admin admin, OffsetSpec spec) throws Exception {
        return admin.listOffsets(Map.of(PARTITION, spec))
                .partitionResult(PARTITION)
                .get(30, TimeUnit.SECONDS);
    }
}
