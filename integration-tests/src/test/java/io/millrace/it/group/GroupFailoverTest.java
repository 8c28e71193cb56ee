package io.millrace.it.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCall;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.testing.FullStage;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.GroupServiceGrpc;
import io.millrace.v1.JoinRequest;
import io.millrace.v1.JoinResponse;
import io.millrace.v1.ListGroupsRequest;
import io.millrace.v1.OwnedPartition;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** A group whose coordinator goes away. */
@FullStage
class GroupFailoverTest {
    private static final String GROUP = "billing";

    @Test
    void keepsWhatMembersOwnThroughAChangeOfCoordinator(@Shared TestCluster cluster) {
        cluster.createTopic(1, "t", 6);
        PlainMember ann = new PlainMember(cluster.broker(1), GROUP, "t", 0);
        assertThat(ann.follow(cluster)).isEmpty();
        ann.assigned(6);
        PlainMember bob = new PlainMember(cluster.broker(1), GROUP, "t", 0);
        assertThat(bob.follow(cluster)).isEmpty();
        ann.release(ann.revoked(3));
        bob.assigned(3);
        TestBroker coordinator = bob.broker();
        assertThat(ann.broker()).isEqualTo(coordinator);
        for (PlainMember member : List.of(ann, bob)) {
            member.owned.values().forEach(one -> assertCommits(cluster, member, one));
        }
        passesOn(cluster, coordinator);

        cluster.stop(coordinator.id());

        for (PlainMember member : List.of(ann, bob)) {
            List<OwnedPartition> before = List.copyOf(member.owned.values());
            assertThat(member.follow(cluster))
                    .extracting(OwnedPartition::getPartition, OwnedPartition::getOwnerEpoch)
                    .containsExactlyInAnyOrderElementsOf(before.stream()
                            .map(one -> org.assertj.core.groups.Tuple.tuple(one.getPartition(), one.getOwnerEpoch()))
                            .toList());
            before.forEach(one -> assertCommits(cluster, member, one));
        }
        PlainMember cid = new PlainMember(ann.broker(), GROUP, "t", 0);
        assertThat(cid.follow(cluster)).isEmpty();
        ann.release(ann.revoked(1));
        cid.assigned(1).forEach(one -> assertThat(one.getOwnerEpoch()).isPositive());
        ann.close();
        bob.close();
        cid.close();
    }

    /** Claims, which may be done again, and commits, at the leader of the partition. */
    private static void assertCommits(TestCluster cluster, PlainMember member, OwnedPartition one) {
        Awaitility.await("partition " + one.getPartition() + " takes a commit")
                .atMost(Duration.ofSeconds(20))
                .until(() -> cluster.brokers().stream()
                        .anyMatch(broker -> !member.claim(broker, one).hasError()
                                && member.commit(broker, one, 0).getCode() == ErrorCode.ERROR_CODE_UNSPECIFIED));
    }

    /** A client that reaches one broker alone is a member through it, and sees all groups. */
    private static void passesOn(TestCluster cluster, TestBroker coordinator) {
        TestBroker other = cluster.brokers().stream()
                .filter(one -> one != coordinator)
                .findFirst()
                .orElseThrow();
        assertThat(other.groups()
                        .listGroups(ListGroupsRequest.getDefaultInstance())
                        .getGroupsList())
                .singleElement()
                .satisfies(group -> assertThat(group.getMembers()).isEqualTo(2));
        Metadata mark = new Metadata();
        mark.put(Metadata.Key.of("millrace-forward", Metadata.ASCII_STRING_MARSHALLER), "true");
        GroupServiceGrpc.GroupServiceStub stub = GroupServiceGrpc.newStub(other.channel())
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(mark));
        try (TestCall<JoinRequest, JoinResponse> call = new TestCall<>(stub::join)) {
            JoinResponse welcome = call.send(JoinRequest.newBuilder()
                    .setHello(JoinRequest.Hello.newBuilder().setGroup(GROUP).addTopics("none"))
                    .build());
            assertThat(welcome.hasWelcome()).as("%s", welcome).isTrue();
            JoinResponse pong = call.send(JoinRequest.newBuilder()
                    .setPing(JoinRequest.Ping.newBuilder().setNumber(9))
                    .build());
            assertThat(pong.getPong().getNumber()).isEqualTo(9);
            call.sendOnly(JoinRequest.newBuilder()
                    .setLeave(JoinRequest.Leave.getDefaultInstance())
                    .build());
            assertThat(call.nextOrEnd()).isNull();
        }
    }
}
