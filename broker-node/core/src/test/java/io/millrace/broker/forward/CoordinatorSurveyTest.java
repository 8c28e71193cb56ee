package io.millrace.broker.forward;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.millrace.v1.GroupServiceGrpc;
import io.millrace.v1.ListGroupsRequest;
import io.millrace.v1.ListGroupsResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(180)
final class CoordinatorSurveyTest {
    private final ForwardingRig rig = new ForwardingRig(new GroupServiceGrpc.GroupServiceImplBase() {
        @Override
        public void listGroups(ListGroupsRequest request, StreamObserver<ListGroupsResponse> responses) {
            responses.onNext(group("remote"));
            responses.onCompleted();
        }
    });

    CoordinatorSurveyTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        rig.close();
    }

    private static ListGroupsResponse group(String name) {
        ListGroupsResponse.Builder response = ListGroupsResponse.newBuilder();
        response.addGroupsBuilder().setName(name);
        return response.build();
    }

    private CoordinatorSurvey.Parts<ListGroupsResponse> list(long deadlineNanos) {
        return rig.forwarding
                .coordinators()
                .list(
                        "groups",
                        GroupServiceGrpc.getListGroupsMethod(),
                        ListGroupsRequest.getDefaultInstance(),
                        deadlineNanos,
                        request -> group("local"));
    }

    @Test
    void aFrozenBrokerIsReportedAtTheDeadline() {
        var parts = list(rig.router.deadline(Duration.ofMillis(100)));

        assertThat(parts.responses()).contains(group("local"));
        assertThat(parts.problems()).anyMatch(problem -> problem.contains("groups on broker 3"));
    }

    @Test
    void aSilentBrokerIsReportedWithoutACall() {
        rig.silent.silent(3);

        var parts = list(rig.deadline());

        assertThat(parts.responses()).containsExactly(group("local"), group("remote"));
        assertThat(parts.problems()).singleElement().asString().contains("groups on broker 3", "no heartbeats");
    }

    @Test
    void aListWaitsForAnElection() throws Exception {
        rig.leaders.gone(3);
        var parts = new FutureTask<>(() -> list(rig.deadline()));
        Thread caller = new Thread(parts);
        caller.start();
        Awaitility.await()
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(() -> parts.isDone() || caller.getState() == Thread.State.WAITING);

        rig.leaders.announced(3, 2, 2);

        assertThat(parts.get().problems()).isEmpty();
    }

    @Test
    void aShardWithoutALeaderIsReported() {
        rig.leaders.gone(3);

        var parts = list(rig.deadline());

        assertThat(parts.responses()).containsExactly(group("local"), group("remote"));
        assertThat(parts.problems()).containsExactly("Failed to list the groups of shard 3: it has no leader.");
    }
}
