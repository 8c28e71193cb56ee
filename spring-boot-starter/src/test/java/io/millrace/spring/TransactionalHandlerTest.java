package io.millrace.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.Consumer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.Replay;
import io.millrace.client.TopicPartition;
import io.millrace.client.Transaction;
import io.millrace.testing.FullStage;
import io.millrace.testkit.MillraceExtension;
import io.millrace.testkit.Sandbox;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@Timeout(200)
@ExtendWith(MillraceExtension.class)
@FullStage
class TransactionalHandlerTest {
    /** Copies from a queue to a topic, and from there to another one. */
    static final class Copier {
        private final Sandbox millrace;
        private final Set<String> seen = ConcurrentHashMap.newKeySet();
        private final List<String> results = new CopyOnWriteArrayList<>();

        Copier(Sandbox millrace) {
            this.millrace = millrace;
        }

        @MillraceHandler(queue = "in${suffix}", transactionalId = "first${suffix}")
        void copy(Transaction tx, byte[] value) {
            tx.send(ProducerRecord.of(millrace.name("middle"), value));
        }

        @MillraceHandler(topics = "middle${suffix}", group = "group${suffix}", transactionalId = "${second}${suffix}")
        void copy(Transaction tx, String value) {
            tx.send(ProducerRecord.of(millrace.name("out"), value.getBytes(UTF_8)));
            tx.flush();
            if (seen.add(value)) {
                throw new IllegalStateException("the first attempt fails");
            }
        }

        @MillraceHandler(topics = "out${suffix}", withoutGroup = true)
        void collect(String value) {
            results.add(value);
        }
    }

    private static ApplicationContextRunner application(Sandbox millrace, String secondId) {
        List.of("in", "middle", "out").forEach(millrace::topic);
        millrace.client()
                .queues()
                .create(millrace.name("in"), millrace.name("in"), true, QueueSettings.DEFAULT.withMaxFailures(1));
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(MillraceAutoConfiguration.class))
                .withBean(Copier.class, () -> new Copier(millrace))
                .withPropertyValues(
                        "millrace.bootstrap=" + millrace.bootstrap(),
                        "suffix=" + millrace.name(""),
                        "second=" + secondId);
    }

    private static void send(Sandbox millrace, String id, String topic) {
        millrace.client()
                .transactions(id)
                .run(tx -> tx.send(ProducerRecord.of(millrace.name(topic), "a".getBytes(UTF_8))));
    }

    @Test
    void overloadedHandlersCopyOnceAndStopWhenTheyAreFenced(Sandbox millrace) {
        application(millrace, "second").run(application -> {
            List<String> results = application.getBean(Copier.class).results;
            send(millrace, millrace.name("sender"), "in");
            await().atMost(Duration.ofMinutes(1)).until(() -> !results.isEmpty());

            send(millrace, millrace.name("first") + "-0", "in");
            send(millrace, millrace.name("second") + "-0", "middle");
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(application
                                    .getBean(HandlerContainer.class)
                                    .failures()
                                    .values())
                            .hasSize(2)
                            .allMatch(why -> why.contains("PRODUCER_FENCED")));
            assertThat(millrace.client().queues().dead(millrace.name("in"), 1)).isEmpty();
            assertThat(results).containsExactly("a");
        });
    }

    @Test
    void aHandlerStopsIfItsUnreadRecordsWereDeleted(Sandbox millrace) {
        ApplicationContextRunner runner = application(millrace, "second");
        TopicPartition partition = new TopicPartition(millrace.name("middle"), 0);
        send(millrace, millrace.name("sender"), "middle");
        try (Consumer consumer = millrace.client().newConsumer()) {
            consumer.replay(Replay.of(partition.topic())
                    .partitions(partition.partition())
                    .group(millrace.name("group"))
                    .follow());
            consumer.commit();
        }
        millrace.client().admin().trimTopic(partition.topic(), Map.of(0, 1L));

        runner.run(application -> await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(application
                                .getBean(HandlerContainer.class)
                                .failures()
                                .values())
                        .anyMatch(why -> why.contains("OFFSET_OUT_OF_RANGE"))));
    }

    @Test
    void twoHandlersCannotShareAnId(Sandbox millrace) {
        application(millrace, "first")
                .run(application ->
                        assertThat(application.getStartupFailure()).hasStackTraceContaining("would fence each other"));
    }
}
