package io.millrace.kafka;

import static io.millrace.kafka.ShareClients.commit;
import static io.millrace.kafka.ShareClients.poll;
import static io.millrace.kafka.ShareClients.take;
import static io.millrace.kafka.TransactionClients.PATIENCE;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RENEW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.queue.admin.QueueAdmin;
import io.millrace.testing.FullStage;
import io.millrace.v1.DescribeGroupRequest;
import io.millrace.v1.ListConsumersRequest;
import io.millrace.v1.QueueServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Share groups with Kafka's share consumer and admin client. */
@FullStage
class ShareGroupClientTest {
    private static TestBroker broker;

    @BeforeAll
    static void borrow(@Shared TestBroker shared) {
        broker = shared;
    }

    private static QueueAdmin queues() {
        return broker.core().queues().admin();
    }

    private static List<QueueAdmin.Named> queuesOf(ShareClients group) {
        return queues().all(Caller.BROKER).stream()
                .filter(one -> one.queue().group().equals(group.name))
                .toList();
    }

    @Test
    void consumersShareThePartitionsAndEachRecordArrivesOnce() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 2)) {
            group.set("share.record.lock.duration.ms", "600000");
            group.send(400);
            var first = group.consumer();
            var held = poll(first);
            var second = group.consumer();
            var others = take(second, 100, ACCEPT);
            // The lag is not exact while a consumer fetches ahead.
            await().atMost(PATIENCE).untilAsserted(() -> {
                assertThat(group.lag()).isEqualTo(400L - others.size());
                var described = broker.groups()
                        .describeGroup(DescribeGroupRequest.newBuilder()
                                .setGroup(group.name)
                                .build());
                assertThat(described.getGroup().getProtocol()).isEqualTo("share");
                assertThat(described.getLagRecords()).isEqualTo(400L - others.size());
                assertThat(described.getMembersList()).hasSize(2).allMatch(member -> member.getPartitions() == 2);
            });
            assertThat(group.admin.listGroups().all().get())
                    .filteredOn(one -> one.groupId().equals(group.name))
                    .singleElement()
                    .satisfies(one -> {
                        assertThat(one.type()).contains(GroupType.SHARE);
                        assertThat(one.groupState()).contains(GroupState.STABLE);
                    });

            var request = ListConsumersRequest.newBuilder()
                    .setQueue(queuesOf(group).get(0).queue().name())
                    .build();
            assertThat(QueueServiceGrpc.newBlockingStub(broker.channel())
                            .listConsumers(request)
                            .getConsumersList())
                    .anySatisfy(one -> {
                        assertThat(one.getUnacked()).isGreaterThanOrEqualTo(held.size());
                        assertThat(one.getClient().getProtocol()).isEqualTo("kafka");
                        assertThat(one.getClient().getConnectionId()).isNotEmpty();
                    });
            commit(first, held, ACCEPT);
            // Either consumer may have fetched records ahead.
            await().atMost(PATIENCE).pollInSameThread().until(() -> {
                for (var consumer : List.of(first, second)) {
                    var some = Lists.newArrayList(consumer.poll(Duration.ofMillis(50)));
                    if (others.addAll(some)) {
                        commit(consumer, some, ACCEPT);
                    }
                }
                return held.size() + others.size() >= 400;
            });
            assertThat(Iterables.concat(held, others))
                    .hasSize(400)
                    .allSatisfy(one -> {
                        assertThat(Long.parseLong(one.value())).isEqualTo(2 * one.offset() + one.partition());
                        assertThat(one.key()).isEqualTo("key");
                        assertThat(one.headers()).hasSize(1);
                    })
                    .extracting(ConsumerRecord::value)
                    .doesNotHaveDuplicates();
            assertThat(group.offsets())
                    .extracting(SharePartitionOffsetInfo::startOffset)
                    .containsExactly(200L, 200L);
        }
    }

    @Test
    void aRecordDiesAfterFiveDeliveriesOrARejection() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 1)) {
            group.send(1);
            var closed = group.consumer();
            poll(closed);
            closed.close();
            var consumer = group.consumer();
            assertThat(take(consumer, 4, RELEASE))
                    .extracting(one -> (int) one.deliveryCount().orElseThrow())
                    .containsExactly(2, 3, 4, 5);
            group.send(1);
            assertThat(take(consumer, 1, REJECT))
                    .extracting(ConsumerRecord::offset)
                    .containsExactly(1L);
            assertThat(queues().standings(queuesOf(group).get(0), Numbers.ALL)
                            .get(0)
                            .mark()
                            .counts()
                            .dead())
                    .isEqualTo(2);
            assertThat(group.lag()).isZero();
        }
    }

    @Test
    void aLockCanBeRenewed() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 1)) {
            group.send(1);
            var slow = group.consumer();
            take(slow, 1, RENEW);
            assertThat(take(slow, 1, ACCEPT).get(0).deliveryCount()).contains((short) 1);
            assertThat(slow.acquisitionLockTimeoutMs()).contains(30_000);
        }
    }

    @Test
    void aNewGroupStartsAtTheEndAndReceivesOnlyCommittedRecords() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 1);
                var producer = new TransactionClients(broker.kafkaConfig()).producer(group.name)) {
            group.set("share.auto.offset.reset", null);
            group.set(ConfigResource.Type.TOPIC, "message.timestamp.type", "LogAppendTime");
            group.send(3);
            var consumer = group.consumer();
            await().atMost(PATIENCE).pollInSameThread().until(() -> {
                assertThat(consumer.poll(Duration.ofMillis(50))).isEmpty();
                return !group.offsets().isEmpty();
            });
            TransactionClients.begin(producer, group.name, "aborted");
            producer.abortTransaction();
            String large = "b".repeat(400_000);
            TransactionClients.begin(producer, group.name, "a", large);
            producer.commitTransaction();
            assertThat(take(consumer, 2, ACCEPT))
                    .allMatch(one -> one.timestampType() == TimestampType.LOG_APPEND_TIME)
                    .extracting(ConsumerRecord::value)
                    .containsExactly("a", large);
            await().atMost(PATIENCE).until(() -> group.lag() == 0);
        }
    }

    @Test
    void offsetsAreResetAndDeletedOnlyInAnEmptyGroup() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 1)) {
            group.send(10);
            group.reset(0, 4);
            assertThat(take(group.consumer(), 6, REJECT)).hasSize(6).allMatch(one -> one.offset() >= 4);
            assertThatThrownBy(() -> group.reset(0, 0)).hasCauseInstanceOf(GroupNotEmptyException.class);
            assertThatThrownBy(() -> group.admin
                            .deleteShareGroupOffsets(group.name, Set.of(group.name))
                            .all()
                            .get())
                    .hasCauseInstanceOf(GroupNotEmptyException.class);
            group.stop();
            group.reset(0, 2);
            assertThat(group.lag()).isEqualTo(8);
            assertThat(take(group.consumer(), 8, ACCEPT))
                    .allMatch(one -> one.offset() >= 2 && one.deliveryCount().orElseThrow() == 1);
            group.stop();

            group.admin
                    .deleteShareGroupOffsets(group.name, Set.of(group.name))
                    .all()
                    .get();
            assertThat(queuesOf(group)).isEmpty();
            group.reset(0, 99);
            assertThat(group.offsets())
                    .extracting(SharePartitionOffsetInfo::startOffset)
                    .containsExactly(10L);
            group.admin.deleteShareGroups(List.of(group.name)).all().get();
            assertThat(queuesOf(group)).isEmpty();
            assertThat(group.get("share.auto.offset.reset").value()).isEqualTo("latest");
        }
    }

    @Test
    void groupConfigsAreCheckedAndReadBack() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 1)) {
            assertThat(group.get("share.auto.offset.reset").source())
                    .isEqualTo(ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG);
            group.set("consumer.session.timeout.ms", "50000");
            assertThat(group.get("consumer.session.timeout.ms").value()).isEqualTo("50000");
            group.set("consumer.session.timeout.ms", null);
            assertThat(group.get("consumer.session.timeout.ms").isDefault()).isTrue();
            Map.of(
                            "unknown",
                            "1",
                            "share.delivery.count.limit",
                            "0",
                            "share.auto.offset.reset",
                            "",
                            "share.isolation.level",
                            "serializable")
                    .forEach((key, value) -> assertThatThrownBy(() -> group.set(key, value))
                            .hasCauseInstanceOf(InvalidConfigurationException.class)
                            .hasMessageContaining(key));
        }
    }
}
