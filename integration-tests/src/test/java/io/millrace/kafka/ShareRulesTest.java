package io.millrace.kafka;

import static io.millrace.kafka.TransactionClients.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.queue.admin.QueueAdmin;
import io.millrace.broker.queue.admin.ShareRetention;
import io.millrace.replication.state.queue.QueueCounts;
import io.millrace.testing.FullStage;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.junit.jupiter.api.Test;

/** The rules in which the queues of share groups differ from other work queues. */
@FullStage
class ShareRulesTest {
    static QueueAdmin.Named queueOf(TestBroker broker, ShareClients group) {
        return await().atMost(PATIENCE)
                .until(
                        () -> broker.core().queues().admin().all(Caller.BROKER).stream()
                                .filter(one -> one.queue().isActive()
                                        && one.queue().group().equals(group.name))
                                .findAny(),
                        Optional::isPresent)
                .orElseThrow();
    }

    @Test
    void aNewGroupStartsBehindAnOpenTransaction(@Shared TestBroker broker) throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 1);
                var producer = new TransactionClients(broker.kafkaConfig()).producer(group.name)) {
            group.set("share.auto.offset.reset", "latest");
            TransactionClients.begin(producer, group.name, "open");
            group.send(10);
            var consumer = group.consumer();
            await().atMost(PATIENCE)
                    .pollInSameThread()
                    .ignoreExceptionsMatching(Failures.retriableOr(GroupIdNotFoundException.class))
                    .until(() -> consumer.poll(Duration.ofMillis(100)).isEmpty()
                            && !group.offsets().isEmpty());
            assertThat(group.lag()).isZero();
            producer.commitTransaction();
            group.send(1);
            assertThat(ShareClients.poll(consumer)).singleElement().matches(one -> one.offset() > 10);
        }
    }

    @Test
    void deadAndReleasedMessagesEndWithTheirRecords(@Shared TestBroker broker) throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 1)) {
            var consumer = group.consumer();
            group.send(6);
            ShareClients.take(consumer, 6, AcknowledgeType.REJECT);
            group.send(1);
            ShareClients.take(consumer, 1, AcknowledgeType.RELEASE);
            group.stop();
            assertThat(countsAfterTrim(broker, group, 4)).isEqualTo(new QueueCounts(0, 2, 1, 4, 0));
            assertThat(countsAfterTrim(broker, group, 7)).isEqualTo(new QueueCounts(0, 0, 0, 7, 0));
        }
    }

    private static QueueCounts countsAfterTrim(TestBroker broker, ShareClients group, long logStart) throws Exception {
        group.admin
                .deleteRecords(Map.of(new TopicPartition(group.name, 0), RecordsToDelete.beforeOffset(logStart)))
                .all()
                .get();
        new ShareRetention(broker.core().partitions(), System::nanoTime).run();
        return broker.core()
                .queues()
                .admin()
                .standing(queueOf(broker, group), 0)
                .mark()
                .counts();
    }
}
