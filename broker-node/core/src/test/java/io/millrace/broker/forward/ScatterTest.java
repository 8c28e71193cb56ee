package io.millrace.broker.forward;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultCodec;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.ListOffsetsRequest;
import io.millrace.v1.ListOffsetsResponse;
import io.millrace.v1.OffsetAnswer;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(180)
final class ScatterTest {
    private final ForwardingRig rig = new ForwardingRig(new FetchServiceGrpc.FetchServiceImplBase() {
        @Override
        public void listOffsets(ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> responses) {
            responses.onNext(answer(2, request));
            responses.onCompleted();
        }
    });

    ScatterTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        rig.close();
    }

    /** Answers each query with the ID of the broker. */
    private static ListOffsetsResponse answer(int broker, ListOffsetsRequest request) {
        ListOffsetsResponse.Builder response = ListOffsetsResponse.newBuilder();
        request.getQueriesList().forEach(query -> response.addAnswersBuilder().setOffset(broker));
        return response.build();
    }

    private static ListOffsetsRequest request(int... partitions) {
        ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder();
        IntStream.of(partitions)
                .forEach(number -> request.addQueriesBuilder().setTopic("jobs").setPartition(number));
        return request.build();
    }

    private CompletableFuture<ListOffsetsResponse> scatter(int... partitions) {
        return rig.forwarding.scatter(
                SplitCalls.LIST_OFFSETS, request(partitions), rig.deadline(), own -> completedFuture(answer(1, own)));
    }

    @Test
    void eachLeaderGetsOneCallAndTheResultsKeepTheirOrder() throws Exception {
        assertThat(scatter(1, 0, 1).get().getAnswersList())
                .extracting(OffsetAnswer::getOffset)
                .containsExactly(2L, 1L, 2L);
        assertThat(rig.headers).singleElement().matches(sent -> sent.containsKey(Forwarding.RELAYED));
    }

    @Test
    void aFrozenLeaderHoldsNoThreadAndFailsOnlyItsOwnParts() throws Exception {
        CompletableFuture<ListOffsetsResponse> waiting = scatter(0, 1, 2);

        assertThat(scatter(0, 1).get().getAnswersList()).noneMatch(OffsetAnswer::hasError);
        assertThat(waiting).isNotDone();
        rig.silent.silent(3);

        assertThat(waiting.get().getAnswersList())
                .extracting(OffsetAnswer::getOffset)
                .containsExactly(1L, 2L, -1L);
        assertThat(FaultCodec.decode(waiting.get().getAnswers(2).getError()).code())
                .isEqualTo(ErrorCode.SHARD_UNAVAILABLE);
    }

    @Test
    void aReadDoesNotCallALeaderThatIsKnownToBeSilent() throws Exception {
        rig.silent.silent(3);

        CompletableFuture<ListOffsetsResponse> response = scatter(0, 1, 2);

        assertThat(rig.forwarding.traffic().requests()).isEqualTo(1);
        assertThat(response.get().getAnswersList())
                .extracting(OffsetAnswer::hasError)
                .containsExactly(false, false, true);
    }

    @Test
    void localPartsRunOnTheCallingThreadAfterTheOthersWereSent() throws Exception {
        Thread caller = Thread.currentThread();

        var response = rig.forwarding.scatter(SplitCalls.LIST_OFFSETS, request(0, 1), rig.deadline(), own -> {
            assertThat(Thread.currentThread()).isSameAs(caller);
            assertThat(rig.forwarding.traffic().requests()).isEqualTo(1);
            return completedFuture(answer(1, own));
        });

        assertThat(response.get().getAnswersList())
                .extracting(OffsetAnswer::getOffset)
                .containsExactly(1L, 2L);
    }

    @Test
    void noThreadWaitsForLocalParts() throws Exception {
        var stored = new CompletableFuture<Void>();
        Function<ListOffsetsRequest, CompletableFuture<ListOffsetsResponse>> here =
                own -> stored.thenApply(done -> answer(1, own));

        var local = rig.forwarding.scatter(SplitCalls.LIST_OFFSETS, request(0), rig.deadline(), here);
        var mixed = rig.forwarding.scatter(SplitCalls.LIST_OFFSETS, request(0, 1), rig.deadline(), here);

        assertThat(local).isNotDone();
        assertThat(mixed).isNotDone();
        stored.complete(null);
        assertThat(local.get().getAnswersList())
                .extracting(OffsetAnswer::getOffset)
                .containsExactly(1L);
        assertThat(mixed.get().getAnswersList())
                .extracting(OffsetAnswer::getOffset)
                .containsExactly(1L, 2L);
    }

    @Test
    void allPartsRunForTheClient() throws Exception {
        Context client = Origin.in(Context.ROOT, Caller.anonymous(""), "Bearer example");

        var response = Origin.within(
                client,
                () -> rig.forwarding.scatter(SplitCalls.LIST_OFFSETS, request(0, 1), rig.deadline(), own -> {
                    assertThat(Context.current()).isSameAs(client);
                    return completedFuture(answer(1, own));
                }));

        assertThat(response.get().getAnswersList()).noneMatch(OffsetAnswer::hasError);
        assertThat(rig.headers.get(0).get(Origin.AUTHORIZATION)).isEqualTo("Bearer example");
    }
}
