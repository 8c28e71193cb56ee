package io.millrace.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.ConflictException;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.RecordMetadata;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import io.millrace.client.Transformation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** What the Java client stores once, with a real broker. */
@Timeout(60)
@ExtendWith(MillraceExtension.class)
class OnceTest {
    private static final int ORDERS = 200;

    private static List<String> values(MillraceClient client, String topic) {
        List<String> values = new ArrayList<>();
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(topic);
            Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
            while (ends.entrySet().stream().anyMatch(each -> consumer.position(each.getKey()) < each.getValue())) {
                for (ConsumerRecord record : consumer.poll(Duration.ofMillis(100))) {
                    values.add(new String(Objects.requireNonNull(record.value()), UTF_8));
                }
            }
        }
        return values;
    }

    private static String orders(Sandbox millrace, int partitions) {
        NewTopic topic = NewTopic.of(millrace.name("orders"), partitions)
                .configuredBy(Map.of("message.id.window.millis", "3600000"));
        return millrace.client().admin().createTopic(topic).name();
    }

    /** Messages 0 to {@link #ORDERS}, each with its number as id. */
    private static List<RecordMetadata> send(MillraceClient client, String topic) {
        try (Producer producer = client.newProducer()) {
            List<CompletableFuture<RecordMetadata>> sent = IntStream.range(0, ORDERS)
                    .mapToObj(Integer::toString)
                    .map(id -> producer.send(
                            ProducerRecord.of(topic, id.getBytes(UTF_8)).withMessageId(id)))
                    .toList();
            return sent.stream().map(CompletableFuture::join).toList();
        }
    }

    @Test
    void aMessageThatAnotherProducerHasSentIsAcknowledgedWithItsPlace(Sandbox millrace, MillraceClient client) {
        String orders = orders(millrace, 4);
        List<RecordMetadata> first = send(client, orders);
        assertThat(first).noneMatch(RecordMetadata::duplicate);
        List<RecordMetadata> second = send(client, orders);
        assertThat(second).allMatch(RecordMetadata::duplicate);
        assertThat(second)
                .extracting(RecordMetadata::partition)
                .isEqualTo(first.stream().map(RecordMetadata::partition).toList());
        assertThat(second)
                .extracting(RecordMetadata::offset)
                .isEqualTo(first.stream().map(RecordMetadata::offset).toList());
        assertThat(values(client, orders)).hasSize(ORDERS).doesNotHaveDuplicates();

        millrace.clock().advance(Duration.ofHours(1));
        assertThat(send(client, orders)).noneMatch(RecordMetadata::duplicate);
        assertThat(values(client, orders)).hasSize(2 * ORDERS);
    }

    @Test
    void whatComesOfRecordsIsStoredOnceAlsoWhereItsWriterFailsInBetween(Sandbox millrace, MillraceClient client) {
        String orders = orders(millrace, 4);
        String totals = millrace.name("totals");
        client.admin().createTopic(NewTopic.beside(orders, totals));
        send(client, orders);
        List<String> seen = new ArrayList<>();
        try (Consumer consumer = client.newConsumer()) {
            consumer.join(millrace.name("adders"), StartAt.start(), orders);
            Transformation transformation = client.transform(consumer, record -> {
                seen.add(new String(Objects.requireNonNull(record.value()), UTF_8));
                if (seen.size() % 70 == 0) {
                    throw new IllegalStateException("a bug");
                }
                return List.of(ProducerRecord.of(totals, record.key(), record.value()));
            });
            while (values(client, totals).size() < ORDERS) {
                try {
                    transformation.run(Duration.ofSeconds(1));
                } catch (IllegalStateException e) {
                    assertThat(e).hasMessage("a bug");
                }
            }
        }
        assertThat(seen).as("only the failed records are repeated").hasSize(ORDERS + seen.size() / 70);
        assertThat(values(client, totals)).hasSize(ORDERS).doesNotHaveDuplicates();
    }

    @Test
    void aBacklogIsTransformedInWritesThatTheTopicAccepts(Sandbox millrace, MillraceClient client) {
        String orders = orders(millrace, 1);
        String totals = millrace.name("totals");
        client.admin().createTopic(NewTopic.beside(orders, totals));
        client.admin().alterTopicConfig(totals, Map.of("max.batch.bytes", "100000"), List.of());
        send(client, orders);
        try (Consumer consumer = client.newConsumer()) {
            consumer.join(millrace.name("adders"), StartAt.start(), orders);
            Transformation transformation = client.transform(
                    consumer,
                    record -> List.of(ProducerRecord.of(
                            totals, record.key(), (record.offset() + " ".repeat(10_000)).getBytes(UTF_8))));
            for (int done = 0; done < ORDERS; ) {
                done += transformation.run(Duration.ofSeconds(1));
            }
        }
        assertThat(values(client, totals))
                .extracting(value -> Integer.valueOf(value.strip()))
                .isEqualTo(IntStream.range(0, ORDERS).boxed().toList());
    }

    @Test
    void ofTwoWhoDecideByTheSameReadingOneIsRight(Sandbox millrace, MillraceClient client) {
        TopicPartition account = new TopicPartition(millrace.topic("accounts"), 0);
        ProducerRecord withdrawal =
                ProducerRecord.of(account.topic(), "-10".getBytes(UTF_8)).toPartition(0);
        assertThat(client.newAtomicWrite().ifEndsAt(account, 0).add(withdrawal).send())
                .extracting(RecordMetadata::offset)
                .containsExactly(0L);
        assertThatThrownBy(() -> client.newAtomicWrite()
                        .ifEndsAt(account, 0)
                        .add(withdrawal)
                        .send())
                .isInstanceOfSatisfying(
                        ConflictException.class, e -> assertThat(e.end()).isEqualTo(1));
    }
}
