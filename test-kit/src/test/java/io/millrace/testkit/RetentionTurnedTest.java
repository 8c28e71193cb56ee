package io.millrace.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.client.ClaimedPosition;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerConfig;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.InvalidRequestException;
import io.millrace.client.MillraceClient;
import io.millrace.client.OffsetOutOfRangeException;
import io.millrace.client.PartitionDescription;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.Replay;
import io.millrace.client.StartAt;
import io.millrace.client.Subscription;
import io.millrace.client.TopicPartition;
import io.millrace.testing.FullStage;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Records grow old, and go, when a test turns the clock. */
@Timeout(60)
@ExtendWith(MillraceExtension.class)
@FullStage
class RetentionTurnedTest {
    private static void send(MillraceClient client, String topic, String... values) {
        try (Producer producer = client.newProducer()) {
            for (String value : values) {
                producer.send(ProducerRecord.of(topic, null, value.getBytes(UTF_8)))
                        .join();
            }
        }
    }

    private static PartitionDescription partition(MillraceClient client, String topic) {
        return client.admin().describeTopic(topic).partitions().get(0);
    }

    private static List<String> values(MillraceClient client, String topic) {
        List<String> values = new ArrayList<>();
        long end = partition(client, topic).logEnd();
        try (Consumer consumer = client.newConsumer(ConsumerConfig.defaults())) {
            TopicPartition only = new TopicPartition(topic, 0);
            consumer.assign(List.of(only));
            consumer.seek(only, partition(client, topic).logStart());
            while (consumer.position(only) < end) {
                for (ConsumerRecord record : consumer.poll(Duration.ofMillis(100))) {
                    values.add(new String(Objects.requireNonNull(record.value()), UTF_8));
                }
            }
        }
        return values;
    }

    @Test
    void nothingThatIsOlderThanItsLimitCanBeRead(Sandbox millrace, MillraceClient client) {
        String orders = millrace.topic("orders", 1);
        client.admin().alterTopicConfig(orders, Map.of("retention.millis", "600000"), Set.of());
        send(client, orders, "old", "older");
        millrace.clock().advance(Duration.ofMinutes(7));
        send(client, orders, "young");
        assertThat(values(client, orders)).containsExactly("old", "older", "young");
        Instant oldest =
                Objects.requireNonNull(partition(client, orders).retention().oldest());
        assertThat(partition(client, orders).retention().expires()).isEqualTo(oldest.plusSeconds(600));

        millrace.clock().advance(Duration.ofMinutes(4));
        assertThat(values(client, orders)).containsExactly("young");
        millrace.clock().advance(Duration.ofMinutes(10));
        assertThat(partition(client, orders)).satisfies(empty -> {
            assertThat(empty.logStart()).isEqualTo(3);
            assertThat(empty.bytes()).isZero();
            assertThat(empty.retention().oldest()).isNull();
        });
        try (Consumer late = client.newConsumer(ConsumerConfig.defaults())) {
            late.assign(List.of(new TopicPartition(orders, 0)));
            late.seek(new TopicPartition(orders, 0), 1);
            assertThatThrownBy(() -> late.poll(Duration.ofSeconds(10)))
                    .isInstanceOfSatisfying(OffsetOutOfRangeException.class, lost -> {
                        assertThat(lost.lostFrom()).isEqualTo(1);
                        assertThat(lost.lostTo()).isEqualTo(3);
                    });
        }
    }

    @Test
    void recordsAreTrimmedOnRequest(Sandbox millrace, MillraceClient client) {
        String orders = millrace.topic("orders", 1);
        send(client, orders, "a", "b", "c", "d");
        assertThat(client.admin().trimTopic(orders, Map.of(0, 2L))).containsExactly(Map.entry(0, 2L));
        assertThat(values(client, orders)).containsExactly("c", "d");
        assertThat(client.admin().trimTopic(orders, Map.of(0, 1L))).containsExactly(Map.entry(0, 2L));
        assertThatThrownBy(() -> client.admin().trimTopic(orders, Map.of(0, 5L)))
                .isInstanceOfSatisfying(
                        OffsetOutOfRangeException.class,
                        beyond -> assertThat(beyond.logEnd()).isEqualTo(4));
        assertThatThrownBy(() -> client.admin().trimTopic(orders, Map.of(0, 3L, 1, 0L)))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("partitions 0 to 0");
        assertThat(values(client, orders))
                .as("all are checked before any is trimmed")
                .containsExactly("c", "d");
    }

    @Test
    void aGroupIsToldWhatItHasLost(Sandbox millrace, MillraceClient client) throws Exception {
        String orders = millrace.topic("orders", 1);
        String billing = millrace.name("billing");
        TopicPartition only = new TopicPartition(orders, 0);
        client.admin().alterTopicConfig(orders, Map.of("retention.millis", "600000"), Set.of());
        send(client, orders, "a", "b", "c");
        ClaimedPosition first = Objects.requireNonNull(
                client.groups().claim(billing, List.of(only), StartAt.start()).get(only));
        client.groups().commit(billing, only, 1, first.ownerEpoch(), "");
        millrace.clock().advance(Duration.ofMinutes(11));

        assertThat(client.groups().claim(billing, List.of(only), StartAt.start()))
                .hasEntrySatisfying(only, claimed -> {
                    assertThat(claimed.lostFrom()).isEqualTo(1);
                    assertThat(claimed.lostTo()).isEqualTo(3);
                });
        try (Subscription late = client.subscribe(orders).group(billing).handle(record -> {})) {
            await().until(() -> !late.stoppedPartitions().isEmpty());
            assertThat(late.stoppedPartitions()).hasEntrySatisfying(only, lost -> {
                assertThat(lost.lostFrom()).isEqualTo(1);
                assertThat(lost.lostTo()).isEqualTo(3);
            });
        }
    }

    @Test
    void aGroupKeepsWhatItHasNotRead(Sandbox millrace, MillraceClient client) {
        String orders = millrace.topic("orders", 1);
        String billing = millrace.name("billing");
        client.admin()
                .alterTopicConfig(
                        orders, Map.of("retention.millis", "600000", "retain.unconsumed.millis", "3600000"), Set.of());
        send(client, orders, "a");
        client.groups().claim(billing, List.of(new TopicPartition(orders, 0)), StartAt.start());
        millrace.clock().advance(Duration.ofMinutes(30));
        assertThat(values(client, orders)).containsExactly("a");
        PartitionDescription kept = partition(client, orders);
        String id = client.groups().list().groups().stream()
                .filter(group -> group.name().equals(billing))
                .findFirst()
                .orElseThrow()
                .id();
        assertThat(kept.retention().pins()).containsExactly(new PartitionDescription.Pin(id, 0, ""));
        millrace.clock().advance(Duration.ofMinutes(41));
        assertThat(values(client, orders)).as("the bound").isEmpty();
    }

    @Test
    void aNamedReplayKeepsWhatItHasNotRead(Sandbox millrace, MillraceClient client) {
        String orders = millrace.topic("orders", 1);
        client.admin()
                .alterTopicConfig(
                        orders, Map.of("retention.millis", "600000", "retain.unconsumed.millis", "3600000"), Set.of());
        send(client, orders, "read");
        try (Consumer consumer = client.newConsumer()) {
            consumer.replay(Replay.of(orders).reportAs(millrace.name("export")));
            assertThat(consumer.poll(Duration.ofSeconds(30))).hasSize(1);
            consumer.commit();
        }
        send(client, orders, "unread");

        millrace.clock().advance(Duration.ofMinutes(30));
        assertThat(values(client, orders)).containsExactly("unread");
        millrace.clock().advance(Duration.ofMinutes(41));
        assertThat(values(client, orders)).as("the bound").isEmpty();
    }
}
