package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.GroupScope;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.StartAt;
import io.millrace.kafka.GroupConnection.Member;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Single requests of the consumer protocol, and what other APIs show of its groups. */
@FullStage
class ConsumerGroupRequestsTest {
    private static final String TOPIC = "orders";

    private static TestBroker broker;
    private static GroupConnection kafka;
    private static Uuid topicId;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        broker = TestBroker.startWithKafka(directory, "kafka.group-initial-delay=0ms", "kafka.group-max-members=2");
        topicId = FetchRequests.id(broker.createTopic(TOPIC, 3));
        kafka = new GroupConnection(broker);
    }

    @AfterAll
    static void stop() throws IOException {
        kafka.close();
        broker.close();
    }

    private static ConsumerGroupHeartbeatRequestData joining(String group, String member) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setRebalanceTimeoutMs(600_000)
                .setSubscribedTopicNames(List.of(TOPIC))
                .setTopicPartitions(List.of());
    }

    private static ConsumerGroupHeartbeatResponseData send(ConsumerGroupHeartbeatRequestData request) {
        return (ConsumerGroupHeartbeatResponseData) kafka.ask(1, request);
    }

    private static void expect(Errors error, ConsumerGroupHeartbeatRequestData request) {
        assertThat(Errors.forCode(send(request).errorCode())).isEqualTo(error);
    }

    /** Joins, and waits for partitions. */
    private static Member join(ConsumerGroupHeartbeatRequestData request) {
        var response = await().until(
                        () -> send(request),
                        one -> !one.assignment().topicPartitions().isEmpty());
        return new Member(request.groupId(), request.memberId(), response.memberEpoch());
    }

    private static List<Integer> partitions(ConsumerGroupHeartbeatResponseData response) {
        return response.assignment().topicPartitions().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }

    private static DescribedGroup describe(String group) {
        var request = new ConsumerGroupDescribeRequestData().setGroupIds(List.of(group));
        return ((ConsumerGroupDescribeResponseData) kafka.ask(1, request))
                .groups()
                .get(0);
    }

    private static Errors fetch(Member member) {
        var group = new OffsetFetchRequestData.OffsetFetchRequestGroup()
                .setGroupId(member.group())
                .setMemberId(member.id())
                .setMemberEpoch(member.generation());
        var response = (OffsetFetchResponseData) kafka.ask(9, new OffsetFetchRequestData().setGroups(List.of(group)));
        return Errors.forCode(response.groups().get(0).errorCode());
    }

    @Test
    void aRefusedHeartbeatCreatesNoGroup() {
        expect(Errors.INVALID_REQUEST, joining("", "a"));
        expect(Errors.INVALID_REQUEST, joining("bad", ""));
        expect(Errors.INVALID_REQUEST, joining("bad", "a").setInstanceId(""));
        expect(Errors.INVALID_REQUEST, joining("bad", "a").setMemberEpoch(-2));
        expect(Errors.INVALID_REQUEST, joining("bad", "a").setRebalanceTimeoutMs(-1));
        expect(Errors.INVALID_REQUEST, joining("bad", "a").setTopicPartitions(null));
        expect(Errors.INVALID_REQUEST, joining("bad", "a").setSubscribedTopicNames(null));
        expect(Errors.INVALID_REQUEST, joining("bad", "a\nb"));
        expect(Errors.UNSUPPORTED_ASSIGNOR, joining("bad", "a").setServerAssignor("sticky"));
        expect(Errors.UNKNOWN_MEMBER_ID, joining("bad", "a").setMemberEpoch(3));
        for (String pattern : List.of("[", "a".repeat(5_000), "((a{1000}){1000}){1000}")) {
            expect(Errors.INVALID_REGULAR_EXPRESSION, joining("bad", "a").setSubscribedTopicRegex(pattern));
        }
        List<String> many =
                IntStream.range(0, 35_000).mapToObj(i -> "t".repeat(240) + i).toList();
        expect(Errors.GROUP_MAX_SIZE_REACHED, joining("bad", "a").setSubscribedTopicNames(many));
        assertThat(kafka.names()).doesNotContain("bad");
    }

    @Test
    void versionZeroReceivesAnIdAndUnknownTopicsAreIgnored() {
        var request = joining("zero", "").setSubscribedTopicNames(List.of("missing", "", "no/name\0", TOPIC));
        String id = ((ConsumerGroupHeartbeatResponseData) kafka.ask(0, request)).memberId();
        join(request.setMemberId(id));
        assertThat(describe("zero").members()).hasSize(1);
    }

    @Test
    void anOldEpochCommitsOnlyThePartitionsThatTheMemberHasKept() {
        Member old = join(joining("epochs", "a").setServerAssignor("range"));
        var all = new ConsumerGroupHeartbeatRequestData.TopicPartitions()
                .setTopicId(topicId)
                .setPartitions(List.of(0, 1, 2));
        expect(
                Errors.NONE,
                joining("epochs", "a").setMemberEpoch(old.generation()).setTopicPartitions(List.of(all)));
        expect(Errors.NONE, joining("epochs", "b"));
        expect(Errors.GROUP_MAX_SIZE_REACHED, joining("epochs", "c"));
        await().until(() -> describe("epochs").groupState().equals("Reconciling"));
        var released = send(joining("epochs", "a").setMemberEpoch(old.generation()));
        Member current = new Member("epochs", "a", released.memberEpoch());

        assertThat(released.assignment().topicPartitions().get(0).partitions()).containsExactly(0, 1);
        assertThat(kafka.commit(old, TOPIC, 1, 1)).isEqualTo(Errors.NONE);
        assertThat(kafka.commit(old, TOPIC, 2, 2, 2)).isEqualTo(Errors.STALE_MEMBER_EPOCH);
        assertThat(kafka.commit(8, GroupConnection.committing(current, TOPIC, 3)))
                .isEqualTo(Errors.UNSUPPORTED_VERSION);
        assertThat(kafka.commit(GroupConnection.outsider("epochs"), TOPIC, 4)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(kafka.committed("epochs", TOPIC, 0, 1, 2)).containsExactly(1L, 1L, -1L);
        assertThat(Stream.of(current, old, new Member("epochs", "c", 1)).map(ConsumerGroupRequestsTest::fetch))
                .containsExactly(Errors.NONE, Errors.STALE_MEMBER_EPOCH, Errors.UNKNOWN_MEMBER_ID);
        expect(Errors.FENCED_MEMBER_EPOCH, joining("epochs", "a").setMemberEpoch(99));
    }

    @Test
    void aLostAssignmentIsRepeatedWithoutAFullHeartbeat() {
        int lastSeen =
                send(joining("lost", "a").setSubscribedTopicNames(List.of())).memberEpoch();
        var plain = new ConsumerGroupHeartbeatRequestData()
                .setGroupId("lost")
                .setMemberId("a")
                .setMemberEpoch(lastSeen);
        send(plain.duplicate().setSubscribedTopicNames(List.of(TOPIC)));
        var lost = await().until(() -> send(plain), one -> one.memberEpoch() > lastSeen);
        send(joining("lost", "b"));
        await().until(() -> describe("lost").groupState().equals("Reconciling"));
        assertThat(send(plain).assignment()).isNotNull().isEqualTo(lost.assignment());

        var smaller = send(plain.setMemberEpoch(lost.memberEpoch())).assignment();
        assertThat(send(plain).assignment()).isEqualTo(smaller).isNotEqualTo(lost.assignment());

        var kept = smaller.topicPartitions().get(0);
        var owned = new ConsumerGroupHeartbeatRequestData.TopicPartitions()
                .setTopicId(kept.topicId())
                .setPartitions(kept.partitions());
        int epoch = send(plain.duplicate().setTopicPartitions(List.of(owned))).memberEpoch();
        assertThat(send(plain.setMemberEpoch(epoch)).assignment()).isNull();
    }

    @Test
    void theAckOfAnEarlierAssignmentDoesNotReleaseThePartitionsOfALaterOne() {
        Member member = join(joining("late", "a").setServerAssignor("range"));
        send(joining("late", "b"));
        await().until(() -> describe("late").groupState().equals("Reconciling"));
        var ack = new ConsumerGroupHeartbeatRequestData()
                .setGroupId("late")
                .setMemberId("a")
                .setMemberEpoch(member.generation())
                .setTopicPartitions(List.of());

        assertThat(partitions(send(ack))).containsExactly(0, 1, 2);
        assertThat(partitions(send(joining("late", "a").setMemberEpoch(member.generation()))))
                .containsExactly(0, 1, 2);
        assertThat(partitions(send(joining("late", "b")))).isEmpty();

        // A member that never takes its partitions does not block the group.
        await().atMost(Duration.ofSeconds(30)).until(() -> partitions(send(ack)), List.of(0, 1)::equals);
        assertThat(partitions(send(joining("late", "b")))).containsExactly(2);
    }

    @Test
    void aStaticMemberIsReplacedOnlyAfterItHasLeft() {
        Member first = join(joining("static", "a").setInstanceId("pod"));
        expect(Errors.UNRELEASED_INSTANCE_ID, joining("static", "b").setInstanceId("pod"));
        expect(Errors.NONE, joining("static", "a").setInstanceId("pod").setMemberEpoch(-2));

        var second = send(joining("static", "b").setInstanceId("pod"));
        assertThat(second.assignment().topicPartitions().get(0).partitions()).containsExactly(0, 1, 2);
        assertThat(describe("static").groupEpoch()).isEqualTo(first.generation());
        expect(
                Errors.FENCED_INSTANCE_ID,
                joining("static", "a").setInstanceId("pod").setMemberEpoch(first.generation()));
    }

    @Test
    void aGroupOfAnotherProtocolTypeIsNotConverted() {
        Member worker = kafka.join(GroupConnection.joining("connect", 1).setProtocolType("connect"));
        expect(Errors.COORDINATOR_LOAD_IN_PROGRESS, joining("connect", "a"));
        assertThat(kafka.sync(worker, new byte[0])).isEqualTo(Errors.NONE);
        expect(Errors.GROUP_ID_NOT_FOUND, joining("connect", "a"));
        assertThat(kafka.heartbeat(worker)).isEqualTo(Errors.NONE);

        kafka.leave(worker);
        join(joining("connect", "a"));
        assertThat(kafka.ask(GroupConnection.joining("connect", 1).setProtocolType("connect"))
                        .errorCode())
                .isEqualTo(Errors.INCONSISTENT_GROUP_PROTOCOL.code());
    }

    @ParameterizedTest
    @CsvSource({"own, NONE", "other, GROUP_ID_NOT_FOUND"})
    void onlyUserDataOfTheAssignorPreventsAConversion(String userData, Errors error) {
        var request = GroupConnection.joining(userData, 1);
        var subscription = new Subscription(List.of(TOPIC), StandardCharsets.UTF_8.encode("own"));
        request.protocols()
                .forEach(one -> one.setMetadata(Utils.toArray(ConsumerProtocol.serializeSubscription(subscription))));
        var assignment = new Assignment(List.of(), StandardCharsets.UTF_8.encode(userData));
        assertThat(kafka.sync(kafka.join(request), Utils.toArray(ConsumerProtocol.serializeAssignment(assignment))))
                .isEqualTo(Errors.NONE);
        expect(error, joining(userData, "a"));
    }

    @Test
    void anOperatorDescribesResetsAndDeletesTheGroup() {
        Member member = join(joining("managed", "a"));
        assertThat(kafka.commit(member, TOPIC, 5)).isEqualTo(Errors.NONE);
        assertThat(kafka.describe("managed").get(0).groupState()).isEqualTo("Dead");
        assertThat(kafka.delete("managed")).containsExactly(Errors.NON_EMPTY_GROUP);
        try (MillraceClient operator = Millrace.connect("127.0.0.1:" + broker.grpcPort())) {
            assertThat(operator.groups().describe("managed").members())
                    .map(one -> one.partitions())
                    .containsExactly(3);
            operator.groups().reset("managed", GroupScope.of(TOPIC, List.of(0)), StartAt.offset(0));
        }
        assertThat(kafka.commit(member, TOPIC, 6)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(kafka.committed("managed", TOPIC, 0)).containsExactly(0L);
        assertThat(kafka.commit(join(joining("managed", "a")), TOPIC, 1)).isEqualTo(Errors.NONE);

        expect(Errors.NONE, joining("managed", "a").setMemberEpoch(-1));
        assertThat(kafka.list())
                .filteredOn(one -> one.groupId().equals("managed"))
                .map(one -> one.groupType() + " " + one.groupState())
                .containsExactly("consumer Empty");
        assertThat(kafka.delete("managed")).containsExactly(Errors.NONE);
        assertThat(describe("managed").errorCode()).isEqualTo(Errors.GROUP_ID_NOT_FOUND.code());
    }
}
