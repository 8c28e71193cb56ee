package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.TestBroker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.utils.Utils;

/** A connection that sends single requests of the group protocol, without the retries of Kafka's clients. */
final class GroupConnection implements AutoCloseable {
    private final Socket socket;

    record Member(String group, String id, int generation) {}

    GroupConnection(TestBroker broker) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), broker.kafkaPort());
        socket.setSoTimeout(60_000);
    }

    ApiMessage ask(int version, ApiMessage request) {
        try {
            return Requests.ask(socket, request.apiKey(), (short) version, request);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends a request of a version without tagged fields, and does not read its response. */
    void send(int version, ApiMessage request) throws IOException {
        RequestHeaderData header =
                new RequestHeaderData().setRequestApiKey(request.apiKey()).setRequestApiVersion((short) version);
        byte[] bytes = Utils.toArray(RequestUtils.serialize(header, (short) 1, request, (short) version));
        socket.getOutputStream()
                .write(ByteBuffer.allocate(Integer.BYTES + bytes.length)
                        .putInt(bytes.length)
                        .put(bytes)
                        .array());
    }

    int receivedBytes() throws IOException {
        return socket.getInputStream().available();
    }

    static JoinGroupRequestData joining(String group, int metadataBytes) {
        JoinGroupRequestData request = new JoinGroupRequestData()
                .setGroupId(group)
                .setSessionTimeoutMs(600_000)
                .setRebalanceTimeoutMs(600_000)
                .setProtocolType("consumer");
        request.protocols()
                .add(new JoinGroupRequestData.JoinGroupRequestProtocol()
                        .setName("range")
                        .setMetadata(new byte[metadataBytes]));
        return request;
    }

    /** Joins in a version that needs no member id first, unless the member is static. */
    JoinGroupResponseData ask(JoinGroupRequestData request) {
        return (JoinGroupResponseData) ask(request.groupInstanceId() == null ? 3 : 9, request);
    }

    Member join(JoinGroupRequestData request) {
        JoinGroupResponseData joined = ask(request);
        assertThat(Errors.forCode(joined.errorCode())).isEqualTo(Errors.NONE);
        return new Member(request.groupId(), joined.memberId(), joined.generationId());
    }

    /** Joins as the only member, with an assignment. */
    Member join(String group, byte[] assignment) {
        Member member = join(joining(group, 1));
        assertThat(sync(member, assignment)).isEqualTo(Errors.NONE);
        return member;
    }

    static byte[] assignment(String topic, int... partitions) {
        return Utils.toArray(ConsumerProtocol.serializeAssignment(new Assignment(IntStream.of(partitions)
                .mapToObj(number -> new TopicPartition(topic, number))
                .toList())));
    }

    static SyncGroupRequestData syncing(Member member, byte[] assignment) {
        return new SyncGroupRequestData()
                .setGroupId(member.group())
                .setMemberId(member.id())
                .setGenerationId(member.generation())
                .setAssignments(List.of(new SyncGroupRequestData.SyncGroupRequestAssignment()
                        .setMemberId(member.id())
                        .setAssignment(assignment)));
    }

    Errors sync(Member member, byte[] assignment) {
        return Errors.forCode(((SyncGroupResponseData) ask(2, syncing(member, assignment))).errorCode());
    }

    Errors heartbeat(Member member) {
        HeartbeatRequestData request = new HeartbeatRequestData()
                .setGroupId(member.group())
                .setMemberId(member.id())
                .setGenerationId(member.generation());
        return Errors.forCode(((HeartbeatResponseData) ask(2, request)).errorCode());
    }

    void leave(Member member) {
        LeaveGroupRequestData request =
                new LeaveGroupRequestData().setGroupId(member.group()).setMemberId(member.id());
        assertThat(((LeaveGroupResponseData) ask(2, request)).errorCode()).isZero();
    }

    /** Returns a commit of the first partitions of a topic. */
    static OffsetCommitRequestData committing(Member member, String topic, long... offsets) {
        return new OffsetCommitRequestData()
                .setGroupId(member.group())
                .setMemberId(member.id())
                .setGenerationIdOrMemberEpoch(member.generation())
                .setTopics(List.of(new OffsetCommitRequestTopic()
                        .setName(topic)
                        .setPartitions(IntStream.range(0, offsets.length)
                                .mapToObj(number -> new OffsetCommitRequestPartition()
                                        .setPartitionIndex(number)
                                        .setCommittedOffset(offsets[number]))
                                .toList())));
    }

    static Member outsider(String group) {
        return new Member(group, "", -1);
    }

    Errors commit(int version, OffsetCommitRequestData request) {
        OffsetCommitResponseData response = (OffsetCommitResponseData) ask(version, request);
        return Errors.forCode(response.topics().get(0).partitions().get(0).errorCode());
    }

    Errors commit(Member member, String topic, long... offsets) {
        return commit(9, committing(member, topic, offsets));
    }

    List<Long> committed(String group, String topic, Integer... partitions) {
        OffsetFetchRequestData request = new OffsetFetchRequestData()
                .setGroupId(group)
                .setTopics(
                        List.of(new OffsetFetchRequestTopic().setName(topic).setPartitionIndexes(List.of(partitions))));
        OffsetFetchResponseData response = (OffsetFetchResponseData) ask(7, request);
        assertThat(response.errorCode()).isZero();
        return response.topics().get(0).partitions().stream()
                .map(OffsetFetchResponseData.OffsetFetchResponsePartition::committedOffset)
                .toList();
    }

    List<Errors> delete(String... groups) {
        return ((DeleteGroupsResponseData) ask(2, new DeleteGroupsRequestData().setGroupsNames(List.of(groups))))
                .results().stream().map(one -> Errors.forCode(one.errorCode())).toList();
    }

    List<DescribeGroupsResponseData.DescribedGroup> describe(String... groups) {
        DescribeGroupsRequestData request =
                new DescribeGroupsRequestData().setGroups(List.of(groups)).setIncludeAuthorizedOperations(true);
        return ((DescribeGroupsResponseData) ask(5, request)).groups();
    }

    List<ListGroupsResponseData.ListedGroup> list() {
        return ((ListGroupsResponseData) ask(5, new ListGroupsRequestData())).groups();
    }

    List<String> names() {
        return list().stream().map(ListGroupsResponseData.ListedGroup::groupId).toList();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
