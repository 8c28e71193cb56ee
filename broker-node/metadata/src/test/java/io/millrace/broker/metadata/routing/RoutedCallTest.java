package io.millrace.broker.metadata.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.ErasedToRequest;
import io.millrace.internal.v1.ErasedToResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.testing.SimulatedThread;
import io.millrace.testing.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Four brokers, each of which leads the shard with its number. Broker 1 makes the calls. */
class RoutedCallTest {
    private static final long DEADLINE = 10 * Simulation.SECONDS;
    private static final List<Integer> BROKERS = List.of(1, 2, 3, 4);

    private final Simulation simulation = new Simulation(1);
    private final SimulatedNetwork network = new SimulatedNetwork(simulation);
    private final LeaderTable leaders = new LeaderTable();
    private final Map<String, Integer> shards = new TreeMap<>(Map.of("a", 1, "b", 2, "c", 2, "d", 4));
    private final List<String> calls = new ArrayList<>();
    private ClusterImage image = ClusterImage.EMPTY;
    private final List<SimulatedNetwork.Node> nodes =
            BROKERS.stream().map(this::start).toList();
    private final Router router = nodes.get(0).router();

    private SimulatedNetwork.Node start(int broker) {
        leaders.announced(broker, 1, broker);
        SimulatedNetwork.Node node = network.start(broker, leaders, () -> image);
        node.router()
                .handlers()
                .register(
                        PeerServiceGrpc.getErasedToMethod(),
                        (request, deadline) -> ErasedToResponse.newBuilder()
                                .setRaftIndex(broker)
                                .build());
        return node;
    }

    @AfterEach
    void close() {
        network.close();
    }

    private static CompletableFuture<Long> idOf(Destination broker) {
        return broker.call(PeerServiceGrpc.getErasedToMethod(), ErasedToRequest.getDefaultInstance())
                .thenApply(ErasedToResponse::getRaftIndex);
    }

    private Map<String, ItemResult<Long>> byLeader(
            CallPolicy policy, BiFunction<String, Long, ItemResult<Long>> answer) {
        return router.await(
                DEADLINE,
                scope -> router.byLeader(
                        scope,
                        shards.keySet(),
                        item -> any -> shards.getOrDefault(item, 0),
                        policy,
                        (leader, items) -> {
                            calls.add(items + " at " + leader.broker());
                            return idOf(leader).thenApply(id -> Maps.toMap(items, item -> answer.apply(item, id)));
                        }));
    }

    private void move(String item, int shard) {
        shards.put(item, shard);
        image = image.next().build();
    }

    private static ItemResult<Long> refused(ErrorCode code) {
        return ItemResult.failed(Fault.of(code, "", ""));
    }

    @Test
    void aSilentLeaderFailsOnlyItsOwnItemsAtTheDeadline() {
        nodes.get(1).setCutOff(true);

        var results = byLeader(CallPolicy.FAILOVER, (item, broker) -> ItemResult.of(simulation.nanos()));

        assertThat(ItemResult.succeeded(results))
                .containsOnlyKeys("a", "d")
                .values()
                .allMatch(answered -> answered < 10 * Simulation.MILLIS);
        assertThat(results)
                .extractingByKeys("b", "c")
                .extracting(ItemResult::fault)
                .extracting("code")
                .containsOnly(ErrorCode.UNKNOWN_OUTCOME);
        assertThat(simulation.nanos()).isEqualTo(DEADLINE);
    }

    @Test
    void aShortAttemptLeavesTimeForTheNextLeader() {
        nodes.get(1).setCutOff(true);
        simulation.after(Simulation.SECONDS, () -> leaders.announced(2, 2, 3));

        var results = byLeader(CallPolicy.QUICK_FAILOVER, (item, broker) -> ItemResult.of(broker));

        assertThat(ItemResult.orThrow(results)).isEqualTo(Map.of("a", 1L, "b", 3L, "c", 3L, "d", 4L));
    }

    @Test
    void onlyTheItemThatHasMovedIsSentAgain() {
        simulation.after(0, () -> move("c", 3));

        var results = byLeader(
                CallPolicy.FAILOVER,
                (item, broker) ->
                        item.equals("c") && broker == 2 ? refused(ErrorCode.TOPIC_NOT_READY) : ItemResult.of(broker));

        assertThat(ItemResult.orThrow(results)).containsEntry("b", 2L).containsEntry("c", 3L);
        assertThat(calls).containsExactly("[a] at 1", "[b, c] at 2", "[d] at 4", "[c] at 3");
    }

    @Test
    void withoutAMoveTheFaultOfAnItemIsFinal() {
        var results = byLeader(CallPolicy.FAILOVER, (item, broker) -> refused(ErrorCode.SHARD_UNAVAILABLE));

        assertThat(results.values())
                .hasSize(4)
                .extracting(ItemResult::fault)
                .extracting("code")
                .containsOnly(ErrorCode.SHARD_UNAVAILABLE);
        assertThat(calls).hasSize(3);
    }

    @Test
    void aRefusalThatLastsUntilTheDeadlineIsReported() {
        var results = byLeader(
                CallPolicy.retrying(fault -> fault.code() == ErrorCode.OVERLOADED),
                (item, broker) -> refused(ErrorCode.OVERLOADED));

        assertThat(results.values())
                .hasSize(4)
                .extracting(ItemResult::fault)
                .extracting("code")
                .containsOnly(ErrorCode.OVERLOADED);
    }

    @Test
    void aRouteIsNotRetriedWithNewerMetadata() {
        leaders.gone(2);
        simulation.after(Simulation.SECONDS, () -> move("b", 3));

        long broker = router.run(
                DEADLINE,
                current -> router.await(
                        DEADLINE,
                        scope -> router.atLeader(
                                scope,
                                new Route(shards.getOrDefault("b", 0), current),
                                CallPolicy.FAILOVER,
                                RoutedCallTest::idOf)));

        assertThat(broker).isEqualTo(3);
    }

    @Test
    void manyItemsOfAShardTakeSeveralCalls() {
        shards.clear();
        IntStream.range(0, 1_001).forEach(number -> shards.put("item-" + number, 2));

        assertThat(ItemResult.orThrow(byLeader(CallPolicy.ONCE, (item, broker) -> ItemResult.of(broker))))
                .hasSize(1_001);
        assertThat(calls).hasSize(3);
    }

    @Test
    void everyBrokerHasAResultByTheDeadline() {
        nodes.get(1).setCutOff(true);
        nodes.get(2).crash();

        var results = router.await(DEADLINE, scope -> router.atEveryBroker(scope, BROKERS, RoutedCallTest::idOf));

        assertThat(results.keySet()).containsExactlyElementsOf(BROKERS);
        assertThat(ItemResult.succeeded(results)).isEqualTo(Map.of(1, 1L, 4, 4L));
        assertThat(simulation.nanos()).isEqualTo(DEADLINE);
    }

    @Test
    void callsToASilentBrokerHoldNoThread() {
        nodes.get(1).setCutOff(true);
        CallScope scope = router.scope(new SimulatedThread(simulation, 1, () -> true), Duration.ofNanos(DEADLINE));
        var waiting = IntStream.range(0, 1_000)
                .mapToObj(any -> router.atLeader(scope, CallTarget.shard(2), CallPolicy.FAILOVER, RoutedCallTest::idOf))
                .toList();
        var other = router.atLeader(scope, CallTarget.shard(3), CallPolicy.FAILOVER, RoutedCallTest::idOf);

        simulation.run(10 * Simulation.MILLIS);

        assertThat(other).isCompletedWithValue(3L);
        assertThat(waiting).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void aStoppedExecutorFailsCallsWithTheirEffect() {
        CallScope scope = router.scope(
                task -> {
                    throw new RejectedExecutionException();
                },
                Duration.ofNanos(DEADLINE));
        var results = router.atEveryBroker(scope, List.of(1, 2), RoutedCallTest::idOf);

        simulation.runUntil(results);

        assertThat(results.join().values())
                .extracting(ItemResult::fault)
                .extracting("code")
                .containsExactly(ErrorCode.STOPPING, ErrorCode.UNKNOWN_OUTCOME);
    }

    @Test
    void aDefectIsThrownToTheCaller() {
        assertThatThrownBy(() -> byLeader(CallPolicy.FAILOVER, (item, broker) -> {
                    throw new IllegalStateException("defect");
                }))
                .isInstanceOf(IllegalStateException.class);
    }
}
