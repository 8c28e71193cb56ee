package io.millrace.kafka;

import static io.millrace.kafka.GroupConnection.assignment;
import static io.millrace.kafka.GroupConnection.committing;
import static io.millrace.kafka.GroupConnection.joining;
import static io.millrace.kafka.GroupConnection.outsider;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.GroupDescription;
import io.millrace.client.GroupScope;
import io.millrace.client.GroupSummary;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import io.millrace.error.ErrorCode;
import io.millrace.kafka.GroupConnection.Member;
import io.millrace.testing.FullStage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** What Kafka's clients and operators are told about groups is true, and is what Kafka would say. */
@FullStage
class GroupAnswersTest {
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 40;
    private static final byte[] NOTHING = {};

    private static TestBroker broker;
    private static MillraceClient operator;
    private static GroupConnection kafka;

    /** Partitions 0 to 2 have ten records each. */
    @BeforeAll
    static void borrow(@Shared TestBroker shared) throws Exception {
        broker = shared;
        operator = Millrace.connect("127.0.0.1:" + broker.grpcPort());
        operator.admin().createTopic(NewTopic.of(TOPIC, PARTITIONS));
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(broker.kafkaConfig(), new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < 30; i++) {
                var _ = producer.send(new ProducerRecord<>(TOPIC, i % 3, null, "v"));
            }
        }
        kafka = new GroupConnection(broker);
    }

    @AfterAll
    static void stop() throws Exception {
        kafka.close();
        operator.close();
    }

    @Test
    void aGroupIsEmptyAsSoonAsItsLastMemberHasLeft() {
        for (int round = 0; round < 15; round++) {
            kafka.leave(kafka.join("short-lived", NOTHING));
            assertThat(kafka.delete("short-lived")).containsExactly(Errors.NONE);

            kafka.leave(kafka.join("handed-over", NOTHING));
            operator.groups().claim("handed-over", List.of(new TopicPartition(TOPIC, 0)), StartAt.start());
            assertThat(kafka.describe("handed-over").get(0).members()).isEmpty();
        }
    }

    @Test
    void aMemberCountsFromItsFirstRebalance() {
        assertThat(kafka.commit(outsider("starting"), TOPIC, 7)).isEqualTo(Errors.NONE);
        kafka.join(joining("starting", 3));

        assertThat(kafka.delete("starting")).containsExactly(Errors.NON_EMPTY_GROUP);
        assertRefused(ErrorCode.GROUP_HAS_MEMBERS, () -> operator.groups().delete("starting", false));
        assertThat(kafka.committed("starting", TOPIC, 0)).containsExactly(7L);
        GroupSummary summary = operator.groups().describe("starting").group();
        assertThat(summary.members()).isOne();
        assertThat(summary.state()).isEqualTo(GroupSummary.State.HANDING_OVER);

        DescribedGroup described = kafka.describe("starting").get(0);
        assertThat(described.groupState()).isEqualTo("CompletingRebalance");
        assertThat(described.protocolData()).isEmpty();
        assertThat(described.members().get(0).memberMetadata()).isEmpty();
        assertThat(described.authorizedOperations() >> AclOperation.DELETE.code() & 1)
                .isOne();
    }

    @Test
    void aResetIsNotOverwrittenByAMemberOfALaterGeneration() {
        Member first = kafka.join("rewound", assignment(TOPIC, 0));
        assertThat(kafka.commit(first, TOPIC, 9)).isEqualTo(Errors.NONE);
        kafka.leave(first);
        Member later = kafka.join("rewound", assignment(TOPIC, 0));

        operator.groups().reset("rewound", GroupScope.of(TOPIC, List.of(0)), StartAt.offset(2));

        assertThat(kafka.heartbeat(later)).isEqualTo(Errors.ILLEGAL_GENERATION);
        assertThat(kafka.commit(later, TOPIC, 10)).isEqualTo(Errors.ILLEGAL_GENERATION);
        assertThat(kafka.committed("rewound", TOPIC, 0)).containsExactly(2L);
        Member again = kafka.join(joining("rewound", 1).setMemberId(later.id()));
        assertThat(kafka.sync(again, assignment(TOPIC, 0))).isEqualTo(Errors.NONE);
        assertThat(kafka.commit(again, TOPIC, 3)).isEqualTo(Errors.NONE);
    }

    @Test
    void aRefusedRequestCreatesNoGroup() {
        Member stranger = new Member("never", "m", 3);
        assertThat(kafka.commit(9, committing(stranger, TOPIC, 1))).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
        assertThat(kafka.commit(8, committing(stranger, TOPIC, 1))).isEqualTo(Errors.ILLEGAL_GENERATION);
        assertThat(kafka.commit(outsider("never"), "no-topic", 1)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(kafka.ask(joining("never", 1).setMemberId("m")).errorCode())
                .isEqualTo(Errors.UNKNOWN_MEMBER_ID.code());
        assertThat(kafka.ask(joining("never", 1).setProtocolType("")).errorCode())
                .isEqualTo(Errors.INCONSISTENT_GROUP_PROTOCOL.code());
        assertThat(kafka.names()).doesNotContain("never");
    }

    @Test
    void anyClientWithoutAGenerationCommitsWhileTheGroupIsEmpty() {
        OffsetCommitRequestData commit =
                committing(new Member("assigned", "old", -1), TOPIC, 5).setGroupInstanceId("worker-1");
        assertThat(kafka.commit(9, commit)).isEqualTo(Errors.NONE);
        assertThat(kafka.committed("assigned", TOPIC, 0)).containsExactly(5L);

        kafka.join("assigned", NOTHING);
        assertThat(kafka.commit(9, commit)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(kafka.commit(outsider("assigned"), TOPIC, 6)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    }

    @Test
    void namesHaveKafkasRange() {
        String longest = "g".repeat(Short.MAX_VALUE);
        for (String instance : List.of("host:8080/ä", "i".repeat(Short.MAX_VALUE))) {
            Member member = kafka.join(joining(longest, 1).setGroupInstanceId(instance));
            assertThat(kafka.describe(longest).get(0).members().get(0).groupInstanceId())
                    .isEqualTo(instance);
            kafka.leave(member);
        }
        for (String name : List.of(longest, "")) {
            assertThat(kafka.commit(outsider(name), TOPIC, 4)).isEqualTo(Errors.NONE);
            assertThat(kafka.committed(name, TOPIC, 0)).containsExactly(4L);
            assertThat(operator.groups().describe(name).partitions())
                    .filteredOn(one -> one.changedAt() != null)
                    .hasSize(1);
            assertThat(kafka.delete(name)).containsExactly(Errors.NONE);
            assertThat(kafka.delete(name)).containsExactly(Errors.GROUP_ID_NOT_FOUND);
        }
        assertRefused(ErrorCode.UNKNOWN_GROUP, () -> operator.groups().describe(longest));
        assertThat(kafka.heartbeat(new Member("", "m", 1))).isEqualTo(Errors.INVALID_GROUP_ID);
    }

    @Test
    void anEmptyGroupKeepsItsProtocolType() {
        kafka.leave(kafka.join(joining("workers", 1).setProtocolType("connect")));
        assertThat(kafka.commit(outsider("only-commits"), TOPIC, 1)).isEqualTo(Errors.NONE);
        // The coordinator unloads idle groups twice a second.
        await().during(Duration.ofMillis(700))
                .atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(kafka.list())
                        .extracting(one -> tuple(one.groupId(), one.protocolType(), one.groupType(), one.groupState()))
                        .contains(
                                tuple("workers", "connect", "classic", "Empty"),
                                tuple("only-commits", "", "classic", "Empty")));
    }

    @Test
    void theOffsetForEarliestReadsBack() {
        assertThat(kafka.commit(outsider("earliest"), TOPIC, -2, -1, 0)).isEqualTo(Errors.NONE);
        assertThat(kafka.committed("earliest", TOPIC, 0, 1, 2)).containsExactly(-2L, -1L, 0L);
    }

    @Test
    void aCommitMayHaveTheLargestMetadataOnEveryPartition() {
        OffsetCommitRequestData commit = committing(outsider("verbose"), TOPIC, new long[PARTITIONS]);
        commit.topics().get(0).partitions().forEach(one -> one.setCommittedMetadata("m".repeat(4096)));
        assertThat(kafka.commit(9, commit)).isEqualTo(Errors.NONE);
        assertThat(kafka.committed(
                        "verbose", TOPIC, IntStream.range(0, PARTITIONS).boxed().toArray(Integer[]::new)))
                .hasSize(PARTITIONS)
                .containsOnly(0L);
    }

    @Test
    void aMemberWithAnUnreadableSubscriptionMayReadAnyTopic() throws Exception {
        kafka.join("opaque", NOTHING);
        var response = (OffsetDeleteResponseData) kafka.ask(
                0,
                Requests.request(
                        ApiKeys.OFFSET_DELETE.id,
                        "{groupId: 'opaque', topics: [{name: 'orders', partitions: [{}, {}]}]}"));
        assertThat(response.errorCode()).isZero();
        assertThat(response.topics().iterator().next().partitions())
                .extracting(one -> Errors.forCode(one.errorCode()))
                .containsExactly(Errors.GROUP_SUBSCRIBED_TO_TOPIC);
    }

    @Test
    void aRepeatedNameIsAnsweredOnce() throws Exception {
        assertThat(kafka.commit(outsider("twice"), TOPIC, 1)).isEqualTo(Errors.NONE);
        assertThat(kafka.describe("twice", "twice")).hasSize(1);
        assertThat(kafka.committed("twice", TOPIC, 0, 0)).containsExactly(1L);
        var offsets = (OffsetFetchResponseData) kafka.ask(
                8, Requests.request(ApiKeys.OFFSET_FETCH.id, "{groups: [{groupId: 'twice'}, {groupId: 'twice'}]}"));
        assertThat(offsets.groups()).hasSize(1);
        assertThat(kafka.delete("twice", "twice")).containsExactly(Errors.NONE);
    }

    @Test
    void oneRequestDeletesManyGroups() {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            names.add("many-" + i);
            assertThat(kafka.commit(outsider("many-" + i), TOPIC, 1)).isEqualTo(Errors.NONE);
        }
        assertThat(kafka.delete(names.toArray(String[]::new))).hasSize(40).containsOnly(Errors.NONE);
        assertThat(kafka.names()).doesNotContainAnyElementsOf(names);
    }

    @Test
    void aGroupOfKafkaClientsIsNeverReportedAsPaused() {
        operator.groups().claim("unpausable", List.of(new TopicPartition(TOPIC, 0)), StartAt.start());
        GroupScope scope = GroupScope.of(TOPIC, List.of(0));
        assertThat(operator.groups().pause("unpausable", scope)).isOne();
        kafka.join("unpausable", assignment(TOPIC, 0));

        GroupDescription group = operator.groups().describe("unpausable");
        assertThat(group.group().pausedPartitions()).isZero();
        assertThat(group.partitions()).hasSize(PARTITIONS).noneMatch(one -> one.paused());
        assertRefused(ErrorCode.INVALID_REQUEST, () -> operator.groups().pause("unpausable", scope));
    }

    @Test
    void theLagIncludesAssignedPartitionsWithoutACommit() {
        Member member = kafka.join("slow", assignment(TOPIC, 0, 1, 2, PARTITIONS, -1));
        assertThat(kafka.commit(member, TOPIC, 4)).isEqualTo(Errors.NONE);

        GroupDescription group = operator.groups().describe("slow");
        String owner = group.members().get(0).id();
        assertThat(group.partitions())
                .extracting(one -> tuple(one.owner(), one.logEnd(), one.lagRecords(), one.changedAt() != null))
                .hasSize(PARTITIONS)
                .startsWith(tuple(owner, 10L, 6L, true), tuple(owner, 10L, 10L, false), tuple(owner, 10L, 10L, false));
        assertThat(group.partitions().get(1).lagBytes()).isPositive();
        assertThat(operator.groups().explain("slow"))
                .extracting(one -> one.kind().name())
                .startsWith("DELIVERING", "NO_COMMIT", "NO_COMMIT", "CAUGHT_UP");
    }

    private static void assertRefused(ErrorCode code, Runnable call) {
        assertThatThrownBy(call::run)
                .isInstanceOfSatisfying(
                        MillraceException.class, e -> assertThat(e.code()).isEqualTo(code));
    }
}
