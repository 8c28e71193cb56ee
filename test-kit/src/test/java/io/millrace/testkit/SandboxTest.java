package io.millrace.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.GroupSummary;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.TopicPartition;
import io.millrace.testing.FullStage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Many tests that use the same words, each as if it were alone with the broker. */
@Timeout(30)
@ExtendWith(MillraceExtension.class)
@FullStage
class SandboxTest {
    private static final int TESTS = 200;
    private static long beganNanos;

    @BeforeAll
    static void begin() {
        beganNanos = System.nanoTime();
    }

    @AfterAll
    static void end() {
        System.out.printf(
                "test kit: %d tests in %,d ms%n",
                TESTS, Duration.ofNanos(System.nanoTime() - beganNanos).toMillis());
    }

    @RepeatedTest(TESTS)
    void findsItsTopicEmpty(Sandbox millrace, MillraceClient client) {
        String orders = millrace.topic("orders");
        try (Producer producer = client.newProducer();
                Consumer consumer = client.newConsumer()) {
            producer.send(ProducerRecord.of(orders, "one".getBytes(UTF_8))).join();
            producer.send(ProducerRecord.of(orders, "two".getBytes(UTF_8))).join();
            TopicPartition partition = new TopicPartition(orders, 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            List<ConsumerRecord> read = new ArrayList<>();
            while (read.size() < 2) {
                read.addAll(consumer.poll(Duration.ofSeconds(5)));
            }
            assertThat(read).extracting(ConsumerRecord::offset).containsExactly(0L, 1L);
        }
    }

    @Test
    void givesOneWordOneName(Sandbox millrace, TestClock clock) {
        assertThat(millrace.name("billing")).isEqualTo(millrace.name("billing")).startsWith("billing");
        assertThat(millrace.clock()).isSameAs(clock);
        assertThat(millrace.client().groups().list().groups())
                .extracting(GroupSummary::name)
                .doesNotContain(millrace.name("billing"));
    }
}
