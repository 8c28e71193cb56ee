package io.millrace.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.millrace.client.ClientConfig;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.PoisonException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.error.ErrorCode;
import io.millrace.testing.FullStage;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResult;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Queues that are created and deleted together with their topics. */
@Timeout(120)
@ExtendWith(MillraceExtension.class)
@FullStage
class QueueWithTopicTest {
    private static void assertRefused(ErrorCode code, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        MillraceException.class,
                        e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
    }

    /** With many declares at once, their partitions are created a moment after the answers. */
    @Test
    void eachQueueOfABurstTakesAMessageAtOnce(Sandbox millrace, MillraceClient client) throws Exception {
        ManagedChannel channel = ManagedChannelBuilder.forTarget(millrace.bootstrap())
                .usePlaintext()
                .build();
        ExecutorService threads = Executors.newFixedThreadPool(40);
        try (Producer producer = client.newProducer()) {
            List<Callable<Long>> offsets = new ArrayList<>();
            for (int i = 0; i < 120; i++) {
                String name = millrace.name("jobs-" + i);
                boolean retries = i % 2 == 0;
                offsets.add(() -> {
                    client.queues().createWithTopic(name, name, QueueSettings.DEFAULT);
                    return retries
                            ? producer.send(ProducerRecord.of(name, new byte[1]))
                                    .join()
                                    .offset()
                            : publishOnce(channel, name);
                });
            }
            for (Future<Long> offset : threads.invokeAll(offsets)) {
                assertThat(offset.get()).isZero();
            }
        } finally {
            threads.shutdownNow();
            channel.shutdownNow();
        }
    }

    private static long publishOnce(ManagedChannel channel, String topic) {
        PublishResult result = ProduceServiceGrpc.newBlockingStub(channel)
                .publish(PublishRequest.newBuilder()
                        .setTopic(topic)
                        .addRecords(PublishRecord.getDefaultInstance())
                        .build())
                .getResults(0);
        assertThat(result.hasError()).as(result.getError().getMessage()).isFalse();
        return result.getOffset();
    }

    @Test
    void theNameIsFreeAfterTheDeletionAndTheMessagesAreGone(Sandbox millrace, MillraceClient client) {
        String name = millrace.name("jobs");
        for (int round = 0; round < 3; round++) {
            assertThat(client.queues()
                            .createWithTopic(name, name, QueueSettings.DEFAULT)
                            .topic())
                    .isEqualTo(name);
            MillraceClient fresh = millrace.connect(ClientConfig.of(millrace.bootstrap()));
            assertThat(fresh.newProducer()
                            .send(ProducerRecord.of(name, new byte[1]))
                            .join()
                            .offset())
                    .isZero();
            client.queues().deleteWithTopic(name, false);
        }
        assertRefused(ErrorCode.UNKNOWN_TOPIC, () -> client.admin().describeTopic(name));
    }

    @Test
    void aRefusalChangesNothing(Sandbox millrace, MillraceClient client) {
        String name = millrace.name("jobs");
        String other = millrace.name("other");
        client.queues().createWithTopic(name, name, QueueSettings.DEFAULT);
        assertRefused(
                ErrorCode.QUEUE_ALREADY_EXISTS,
                () -> client.queues().createWithTopic(name, other, QueueSettings.DEFAULT));
        assertRefused(
                ErrorCode.TOPIC_ALREADY_EXISTS,
                () -> client.queues().createWithTopic(other, name, QueueSettings.DEFAULT));
        assertRefused(
                ErrorCode.UNKNOWN_TOPIC,
                () -> client.queues()
                        .createWithTopic(other, other, QueueSettings.DEFAULT.withDeadLetterTopic("absent")));
        assertRefused(ErrorCode.UNKNOWN_TOPIC, () -> client.admin().describeTopic(other));

        client.queues().create(other, name, true, QueueSettings.DEFAULT);
        assertRefused(ErrorCode.INVALID_REQUEST, () -> client.queues().deleteWithTopic(name, true));
        client.queues().delete(other, false);

        client.newProducer().send(ProducerRecord.of(name, new byte[1])).join();
        try (QueueWorker _ = client.work(name).handle(message -> {
            throw new PoisonException("never");
        })) {
            await().until(() -> client.queues().dead(name, 1).size() == 1);
        }
        assertRefused(ErrorCode.QUEUE_NOT_EMPTY, () -> client.queues().deleteWithTopic(name, false));
        assertThat(client.queues().dead(name, 1)).hasSize(1);
    }

    @Test
    void aTopicWithSeveralPartitionsIsDeletedInSteps(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 3);
        client.queues().create(topic, topic, true, QueueSettings.DEFAULT);
        client.queues().deleteWithTopic(topic, false);
        assertRefused(ErrorCode.UNKNOWN_TOPIC, () -> client.admin().describeTopic(topic));
        assertRefused(ErrorCode.UNKNOWN_QUEUE, () -> client.queues().describe(topic));
    }
}
