package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.reflect.Reflection;
import io.millrace.broker.access.Caller;
import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.coordinator.LocalShards;
import io.millrace.broker.core.Core;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.group.ClassicLink;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.ErrorCode;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.kafka.group.state.ClassicGroup;
import io.millrace.kafka.group.state.KafkaGroup;
import io.millrace.kafka.metrics.Rebalances;
import io.millrace.replication.shard.Shard;
import io.millrace.testing.FullStage;
import io.millrace.time.Time;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A new coordinator loads the stored Kafka groups. Each test starts one on the shards of a running broker. */
@FullStage
class GroupLoadTest {
    private static final String GROUP = "stored";
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final ClassicLink.Coordinator WITHOUT_GROUPS = Reflection.newProxy(
            ClassicLink.Coordinator.class, (proxy, method, arguments) -> CompletableFuture.completedFuture(null));

    private static TestBroker broker;
    private static Core core;
    private static Shard home;

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();

    @BeforeAll
    static void storeGroupWithMember(@TempDir Path directory) throws IOException {
        broker = TestBroker.startWithKafka(directory, "kafka.group-initial-delay=0ms");
        core = broker.core();
        home = core.partitions().shard(core.partitions().home(Caller.BROKER.qualify(GROUP)));
        try (GroupConnection kafka = new GroupConnection(broker)) {
            GroupConnection.Member member =
                    kafka.join(GroupConnection.joining(GROUP, 1).setSessionTimeoutMs(600_000));
            kafka.sync(member, new byte[0]);
        }
    }

    @AfterEach
    void stopCoordinator() {
        thread.shutdownNow();
    }

    @AfterAll
    static void stopBroker() {
        broker.close();
    }

    /** The first blocking call lists the groups of the shard, and the second opens the group. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aFailedLoadIsRetriedWithoutARequest(int failingCall) {
        AtomicInteger calls = new AtomicInteger();
        KafkaGroupCoordinator coordinator = start(List.of(home), task -> {
            if (calls.incrementAndGet() == failingCall) {
                throw new RejectedExecutionException("the pool is full");
            }
            task.run();
        });

        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(loaded(coordinator)).containsExactly(Map.entry(GROUP, KafkaGroup.State.STABLE)));
        assertThat(calls).hasValue(failingCall + 2);
    }

    /** The runtime would never unload such a group. */
    @Test
    void aGroupIsRefusedIfItsShardIsNotLoaded() {
        KafkaGroupCoordinator coordinator = start(List.of(), Runnable::run);

        assertThat(coordinator
                        .view(Caller.BROKER, GROUP)
                        .handle((view, failure) -> Waiting.faultOf(failure, "").code()))
                .succeedsWithin(TIMEOUT)
                .isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(loaded(coordinator)).isEmpty();
    }

    private KafkaGroupCoordinator start(List<Shard> shards, Executor blocking) {
        KafkaGroupCoordinator coordinator = new KafkaGroupCoordinator(
                core.groups().classic(),
                new CoordinatorThread(thread, Time.system(), System::nanoTime),
                new LocalShards(() -> shards),
                blocking,
                Runnable::run,
                new ClassicGroup.Limits(10, 0),
                new Rebalances());
        coordinator.start();
        // The broker's periodic check of the lag would query this coordinator, and add to its blocking calls.
        core.groups().classic().link().connect(WITHOUT_GROUPS);
        return coordinator;
    }

    private static Map<String, KafkaGroup.State> loaded(KafkaGroupCoordinator coordinator) {
        return coordinator
                .states(Caller.BROKER)
                .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
    }
}
