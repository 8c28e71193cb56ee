package io.millrace.it.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import io.millrace.v1.ClaimPart;
import io.millrace.v1.ClaimRequest;
import io.millrace.v1.DeleteGroupRequest;
import io.millrace.v1.DeliveryReason;
import io.millrace.v1.DescribeGroupRequest;
import io.millrace.v1.DescribeGroupResponse;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ExplainGroupRequest;
import io.millrace.v1.FencedReason;
import io.millrace.v1.GroupPartition;
import io.millrace.v1.GroupState;
import io.millrace.v1.JoinResponse;
import io.millrace.v1.ListGroupsRequest;
import io.millrace.v1.OwnedPartition;
import io.millrace.v1.PauseGroupRequest;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.ResetGroupRequest;
import io.millrace.v1.ResetResult;
import io.millrace.v1.ResumeGroupRequest;
import io.millrace.v1.StartPoint;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members of a group and what people do with it, by plain stubs alone. */
@FullStage
class GroupMembershipTest {
    private static final String GROUP = "billing";
    private static final int RECORDS = 10;

    /** The members send no pings, so their sessions must outlast a test. */
    private static final int SESSION_MILLIS = 600_000;

    @TempDir
    Path directory;

    private TestBroker broker;

    @BeforeEach
    void start() {
        broker = TestBroker.start(directory);
        // Its shards have leaders.
        Awaitility.await().atMost(Duration.ofSeconds(20)).until(broker::readiness, ready -> ready.startsWith("200"));
    }

    @AfterEach
    void stop() {
        broker.close();
    }

    /** With ten records in each partition. */
    private void createTopic(int partitions) {
        broker.createTopic("t", partitions);
        PublishRequest.Builder publish = PublishRequest.newBuilder().setTopic("t");
        for (int i = 0; i < partitions * RECORDS; i++) {
            publish.addRecords(
                    PublishRecord.newBuilder().setPartition(i % partitions).setValue(ByteString.copyFromUtf8("r" + i)));
        }
        assertThat(broker.produce().publish(publish.build()).getResultsList()).noneMatch(one -> one.hasError());
    }

    private PlainMember join() {
        PlainMember member = new PlainMember(broker, GROUP, "t", SESSION_MILLIS);
        assertThat(member.welcome()).isEmpty();
        return member;
    }

    @Test
    void sharesPartitionsAmongMembersThatComeGoAndDie() {
        createTopic(6);
        PlainMember ann = join();
        List<OwnedPartition> all = ann.assigned(6);
        assertThat(all)
                .allMatch(one -> one.getOwnerEpoch() == 1 && one.getLeader().getPort() == broker.broker.grpcPort());
        for (OwnedPartition one : all) {
            assertThat(ann.claim(one).getPosition()).isZero();
            assertThat(ann.commit(one, 3).getCode()).isEqualTo(ErrorCode.ERROR_CODE_UNSPECIFIED);
        }
        assertThat(selfAssigned().getCode()).isEqualTo(ErrorCode.GROUP_HAS_MEMBERS);

        PlainMember bob = join();
        List<OwnedPartition> moving = ann.revoked(3);
        assertThat(ann.commit(moving.get(0), 7).getCode())
                .as("it finishes first")
                .isEqualTo(ErrorCode.ERROR_CODE_UNSPECIFIED);
        ann.release(moving);
        List<OwnedPartition> moved = bob.assigned(3);
        assertThat(moved).allMatch(one -> one.getOwnerEpoch() == 2);
        moved.forEach(one -> assertThat(bob.claim(one).getPosition())
                .isEqualTo(one.getPartition() == moving.get(0).getPartition() ? 7 : 3));
        assertThat(ann.commit(moving.get(0), 8).getCode()).isEqualTo(ErrorCode.FENCED);

        PlainMember cid = join();
        ann.release(ann.revoked(1));
        List<OwnedPartition> first = cid.assigned(1);
        bob.release(bob.revoked(1));
        OwnedPartition lost = cid.assigned(1).get(0);
        assertThat(cid.claim(lost).hasError()).isFalse();
        assertThat(first).hasSize(1);

        assertThat(cid.changeTimeout(1_000)).hasSize(2);
        cid.close();
        OwnedPartition taken = ann.assigned(1).get(0);
        OwnedPartition other = bob.assigned(1).get(0);
        PlainMember heir = taken.getPartition() == lost.getPartition() ? ann : bob;
        assertThat(heir.claim(heir == ann ? taken : other).getOwnerEpoch()).isEqualTo(lost.getOwnerEpoch() + 1);
        assertThat(cid.commit(lost, 9).getCode()).as("it is dead, or seems so").isEqualTo(ErrorCode.FENCED);

        ann.ping(7);
        assertThat(ann.next().getPong().getNumber()).isEqualTo(7);
        bob.leave();
        ann.assigned(3);
        assertThat(ann.owned).hasSize(6);
        ann.leave();
        bob.close();
        ann.close();
    }

    /** A claim of a reader that names its partitions itself. */
    private io.millrace.v1.ErrorDetail selfAssigned() {
        StatusRuntimeException refused = catchThrowableOfType(
                StatusRuntimeException.class,
                () -> broker.positions()
                        .claim(ClaimRequest.newBuilder()
                                .setGroup(GROUP)
                                .setMemberId(ByteString.copyFrom(new byte[16]))
                                .addParts(ClaimPart.newBuilder().setTopic("t"))
                                .build()));
        return TestBroker.detail(refused);
    }

    @Test
    void pausesResetsExplainsAndDeletes() {
        createTopic(2);
        PlainMember ann = join();
        List<OwnedPartition> owned = ann.assigned(2);
        assertThat(reason(0)).isEqualTo(DeliveryReason.NOT_CLAIMED);
        owned.forEach(ann::claim);
        assertThat(ann.commit(owned.get(0), 4).getMessage()).isEmpty();
        assertThat(ann.commit(owned.get(1), RECORDS).getMessage()).isEmpty();
        assertThat(reason(0)).isEqualTo(DeliveryReason.DELIVERING);
        assertThat(reason(1)).isEqualTo(DeliveryReason.CAUGHT_UP);

        DescribeGroupResponse group = describe();
        assertThat(group.getGroup().getState()).isEqualTo(GroupState.STABLE);
        assertThat(group.getMembersList())
                .singleElement()
                .satisfies(member -> assertThat(member.getId()).isEqualTo(ann.id))
                .satisfies(member -> assertThat(member.getHost()).isEqualTo("127.0.0.1"));
        GroupPartition first = group.getPartitions(0);
        assertThat(first.getPosition()).isEqualTo(4);
        assertThat(first.getLagRecords()).isEqualTo(6);
        assertThat(first.getLagBytes()).isPositive();
        assertThat(group.getPartitions(1).getLagRecords()).isZero();

        pause(0);
        List<OwnedPartition> revoked = ann.revoked(1);
        ann.release(revoked);
        assertThat(reason(0)).isEqualTo(DeliveryReason.PAUSED);
        assertThat(broker.groups()
                        .resumeGroup(
                                ResumeGroupRequest.newBuilder().setGroup(GROUP).build())
                        .getPausedPartitions())
                .isZero();
        OwnedPartition again = ann.assigned(1).get(0);
        assertThat(ann.claim(again).getPosition()).isEqualTo(4);

        assertThat(reset(true)).extracting(ResetResult::getBefore).containsExactly(4L, (long) RECORDS);
        assertThat(describe().getPartitions(0).getPosition()).isEqualTo(4);
        assertThat(reset(false)).extracting(ResetResult::getAfter).containsExactly(0L, 0L);
        assertThat(ann.commit(again, 5).getCode()).isEqualTo(ErrorCode.FENCED);
        assertThat(ann.assigned(2))
                .allSatisfy(one -> assertThat(ann.claim(one).getPosition()).isZero());

        StatusRuntimeException refused = catchThrowableOfType(StatusRuntimeException.class, () -> delete(false));
        assertThat(TestBroker.detail(refused).getCode()).isEqualTo(ErrorCode.GROUP_HAS_MEMBERS);
        delete(true);
        JoinResponse last = ann.next();
        assertThat(last.getFenced().getReason()).isEqualTo(FencedReason.GROUP_DELETED);
        assertThat(broker.groups()
                        .listGroups(ListGroupsRequest.getDefaultInstance())
                        .getGroupsList())
                .isEmpty();
        StatusRuntimeException gone = catchThrowableOfType(StatusRuntimeException.class, this::describe);
        assertThat(TestBroker.detail(gone).getCode()).isEqualTo(ErrorCode.UNKNOWN_GROUP);
        ann.close();
    }

    /** A topic that a group waits for is read from its start, whatever the group's start point: nothing is missed. */
    @Test
    void readsTopicsThatComeLaterFromTheirStart() {
        PlainMember ann = new PlainMember(
                broker, GROUP, "t", 0, StartPoint.newBuilder().setEnd(true).build());
        assertThat(ann.welcome()).isEmpty();
        createTopic(1);
        assertThat(ann.claim(ann.assigned(1).get(0)).getPosition()).isZero();
        broker.admin()
                .deleteTopic(io.millrace.v1.DeleteTopicRequest.newBuilder()
                        .setName("t")
                        .build());
        ann.revoked(1);
        createTopic(2);
        assertThat(ann.assigned(2)).allMatch(one -> one.getOwnerEpoch() == 1);
        ann.close();
    }

    private DescribeGroupResponse describe() {
        return broker.groups()
                .describeGroup(DescribeGroupRequest.newBuilder().setGroup(GROUP).build());
    }

    private DeliveryReason reason(int partition) {
        return broker.groups()
                .explainGroup(ExplainGroupRequest.newBuilder().setGroup(GROUP).build())
                .getPartitions(partition)
                .getReason();
    }

    private void pause(int partition) {
        assertThat(broker.groups()
                        .pauseGroup(PauseGroupRequest.newBuilder()
                                .setGroup(GROUP)
                                .setTopic("t")
                                .addPartitions(partition)
                                .build())
                        .getPausedPartitions())
                .isEqualTo(1);
    }

    private List<ResetResult> reset(boolean dryRun) {
        return broker.groups()
                .resetGroup(ResetGroupRequest.newBuilder()
                        .setGroup(GROUP)
                        .setPoint(StartPoint.newBuilder().setStart(true))
                        .setDryRun(dryRun)
                        .build())
                .getResultsList();
    }

    private void delete(boolean force) {
        var _ = broker.groups()
                .deleteGroup(DeleteGroupRequest.newBuilder()
                        .setGroup(GROUP)
                        .setForce(force)
                        .build());
    }
}
