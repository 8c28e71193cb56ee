package io.millrace.broker.metadata.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.MethodDescriptor;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.leader.PeerTransport;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.ErasedToRequest;
import io.millrace.internal.v1.ErasedToResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RouterTest {
    private static final int SHARD = 5;
    private static final int SELF = 1;

    private final LeaderTable leaders = new LeaderTable();
    private final Router client = Router.inCluster(
            SELF,
            leaders,
            new PeerTransport() {
                @Override
                public <Q, A> CompletableFuture<A> call(
                        int broker, MethodDescriptor<Q, A> method, Q request, long deadlineNanos) {
                    throw Fault.of(ErrorCode.CORRUPT, "broker/" + broker, "").asException();
                }
            },
            broker -> true,
            () -> ClusterImage.EMPTY,
            System::nanoTime);

    private int call(long deadlineNanos, long searchDeadlineNanos, IntUnaryOperator attempt) {
        CallPolicy policy =
                CallPolicy.FAILOVER.withSearchTimeout(Duration.ofNanos(searchDeadlineNanos - System.nanoTime()));
        return call(client, policy, deadlineNanos, leader -> attempt.applyAsInt(leader.broker()));
    }

    private static <T> T call(Router router, CallPolicy policy, long deadlineNanos, Function<Destination, T> attempt) {
        return router.await(
                deadlineNanos,
                scope -> router.atLeader(
                        scope,
                        CallTarget.shard(SHARD),
                        policy,
                        leader -> CompletableFuture.completedFuture(attempt.apply(leader))));
    }

    private static long in(long millis) {
        return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    }

    /** A deadline of a day: only the end of the search can end the call. */
    @Test
    void aBrokerThatKnowsOfNoLeaderSaysSoInTimeForAnother() {
        assertThatThrownBy(() -> call(in(86_400_000), in(100), leader -> leader))
                .isInstanceOfSatisfying(FaultException.class, e -> {
                    assertThat(e.fault().code()).isEqualTo(ErrorCode.SHARD_UNAVAILABLE);
                    assertThat(e.fault().effect()).isEqualTo(Effect.NOT_WRITTEN);
                });
    }

    @Test
    void aLeaderThatIsElectedMeanwhileIsCalled() throws Exception {
        CompletableFuture<Integer> call =
                CompletableFuture.supplyAsync(() -> call(in(50_000), in(50_000), leader -> leader));
        leaders.announced(SHARD, 1, 3);
        assertThat(call.get(30, TimeUnit.SECONDS)).isEqualTo(3);
    }

    /** What may have been done is not left open before its deadline. */
    @Test
    void theSearchEndsNoCallThatMayHaveHadAnEffect() {
        leaders.announced(SHARD, 1, 3);
        AtomicInteger attempts = new AtomicInteger();
        long end = in(400);
        assertThatThrownBy(() -> call(end, in(0), leader -> {
                    attempts.incrementAndGet();
                    leaders.gone(leader);
                    throw Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "broker/3", "The connection broke.")
                            .asException();
                }))
                .isInstanceOfSatisfying(
                        FaultException.class,
                        e -> assertThat(e.fault().effect()).isEqualTo(Effect.UNKNOWN));
        assertThat(attempts).hasValue(1);
        assertThat(System.nanoTime() - end).isNotNegative();
    }

    @Test
    void aCallFollowsTheLeader() {
        leaders.announced(SHARD, 1, 3);
        int answered = call(in(50_000), in(50_000), leader -> {
            if (leader == 3) {
                leaders.announced(SHARD, 2, SELF);
                throw Fault.of(ErrorCode.NOT_LEADER, "", "").asException();
            }
            return leader;
        });
        assertThat(answered).isEqualTo(SELF);
    }

    @Test
    void otherFaultsAreNotRetried() {
        leaders.announced(SHARD, 1, 3);
        AtomicInteger attempts = new AtomicInteger();
        FaultException refusal = Fault.of(ErrorCode.OVERLOADED, "", "").asException();
        assertThatThrownBy(() -> call(in(50_000), in(50_000), leader -> {
                    attempts.incrementAndGet();
                    throw refusal;
                }))
                .isSameAs(refusal);
        assertThat(attempts).hasValue(1);
    }

    @Test
    void aStandaloneBrokerHasNoFailover() {
        Router alone = Router.standalone(() -> ClusterImage.EMPTY, System::nanoTime);
        AtomicInteger attempts = new AtomicInteger();
        FaultException unavailable =
                Fault.of(ErrorCode.SHARD_UNAVAILABLE, "", "").asException();
        assertThatThrownBy(() -> call(alone, CallPolicy.FAILOVER, in(50_000), leader -> {
                    attempts.incrementAndGet();
                    throw unavailable;
                }))
                .isSameAs(unavailable);
        assertThat(attempts).hasValue(1);
    }

    @Test
    void onlyAShortAttemptEndsBeforeTheDeadline() {
        leaders.announced(SHARD, 1, 3);
        long end = in(50_000);
        long full = call(client, CallPolicy.FAILOVER, end, Destination::deadlineNanos);
        long limited = call(client, CallPolicy.QUICK_FAILOVER, end, Destination::deadlineNanos);
        assertThat(full).isEqualTo(end);
        assertThat(limited - in(5_000)).isNotPositive();
    }

    @Test
    void aMethodWithoutAHandlerIsRetriableUntilTheBrokerHasStarted() {
        Runnable call = () -> client.callBroker(
                SELF, PeerServiceGrpc.getErasedToMethod(), ErasedToRequest.getDefaultInstance(), in(50_000));
        assertThatThrownBy(call::run)
                .isInstanceOfSatisfying(
                        FaultException.class, e -> assertThat(e.fault().code()).isEqualTo(ErrorCode.SHARD_UNAVAILABLE));
        client.handlers().complete();
        assertThatThrownBy(call::run)
                .isInstanceOfSatisfying(
                        FaultException.class,
                        e -> assertThat(e.fault().code()).isEqualTo(ErrorCode.UNSUPPORTED_VERSION));
    }

    @Test
    void aMethodIsHandledHereOnlyWhileThisBrokerLeads() {
        var method = PeerServiceGrpc.getErasedToMethod();
        ErasedToRequest request = ErasedToRequest.newBuilder().setShard(SHARD).build();
        client.handlers()
                .register(
                        method,
                        (received, deadline) -> ErasedToResponse.newBuilder()
                                .setRaftIndex(received.getShard())
                                .build());
        leaders.announced(SHARD, 1, SELF);
        assertThat(client.call(CallTarget.shard(SHARD), CallPolicy.FAILOVER, method, request, in(50_000))
                        .getRaftIndex())
                .isEqualTo(SHARD);
        leaders.announced(SHARD, 2, 3);
        assertThatThrownBy(() -> client.call(CallTarget.shard(SHARD), CallPolicy.FAILOVER, method, request, in(50_000)))
                .isInstanceOfSatisfying(
                        FaultException.class,
                        e -> assertThat(e.fault().resource()).isEqualTo("broker/3"));
    }
}
