package io.millrace.kafka;

import io.millrace.broker.cluster.LeaderTable.Leader;
import io.millrace.broker.config.ConfigLoader;
import io.millrace.broker.core.Core;
import io.millrace.broker.core.Elections;
import io.millrace.broker.fetch.ResponseBuffers;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.ProducerIds;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.net.ConnectedClient;
import io.millrace.broker.ops.ClusterHealth;
import io.millrace.broker.ops.Reach;
import io.millrace.broker.produce.AppendOrder;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.Apis;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.call.ClientLink;
import io.millrace.kafka.api.call.ClientThrottles;
import io.millrace.kafka.api.call.ConnectionFetches;
import io.millrace.kafka.api.call.LastTransaction;
import io.millrace.kafka.api.call.SeenGaps;
import io.millrace.kafka.api.call.UnstoredBatches;
import io.millrace.kafka.api.group.GroupApis;
import io.millrace.kafka.metrics.ApiTimes;
import io.millrace.kafka.security.ConnectionLogin;
import io.millrace.time.Time;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Calls handlers on the core of a real broker, as one connection does. The test sets what the handlers know of the
 * cluster. Owned by the test's thread.
 */
final class ClusterView implements Routes, ClusterHealth {
    private final Core core;
    private final ApiTimes times;
    private final UnstoredBatches unstored = new UnstoredBatches(new Semaphore(1_000));

    /** Null: the metadata is current. */
    @Nullable
    ClusterImage outdated;

    /** By shard. This broker learns of such a leader when a handler asks for it. */
    final Map<Integer, Leader> nextLeaders = new HashMap<>();

    private final Map<Integer, Leader> otherLeaders = new HashMap<>();

    /** Runs the work of requests that have many items or a large response. */
    Executor large = Runnable::run;

    Set<Integer> reachable;
    Reach reach = Reach.FULL;
    ProducerIds producerIds;

    ClusterView(Core core, ApiTimes times) {
        this.core = core;
        this.times = times;
        this.reachable = core.partitions().image().brokers().keySet();
        this.producerIds = core.producerIds();
    }

    @SuppressWarnings("NullAway") // The handlers under test use no timers, traffic or coordinator.
    <R> R ask(ApiMessage request, int version, Class<R> response) throws Exception {
        Partitions partitions = new Partitions(
                () -> outdated == null ? core.partitions().image() : outdated,
                core.partitions().shards(),
                this);
        KafkaCore seen = new KafkaCore(
                coreWith(Map.of(Partitions.class, partitions, ProducerIds.class, producerIds)),
                new Elections(core.partitions(), System::nanoTime),
                this,
                () -> reach,
                "kafka",
                Runnable::run,
                large,
                large,
                Runnable::run,
                null,
                Time.system(),
                System::nanoTime,
                Duration.ofSeconds(30),
                1 << 20,
                new ConfigLoader(1, 256L << 20)
                        .set("data-directory", ".")
                        .set("kafka.auto-create-topics", "false")
                        .load(),
                null,
                times);
        Api api = Objects.requireNonNull(new Apis(seen, GroupApis.all(seen, null)).get(request.apiKey()));
        ConnectionLogin login = new ConnectionLogin(core.clientLogins(), null);
        Call call = new Call(
                (short) version,
                "test",
                login,
                unstored,
                new AppendOrder(),
                new SeenGaps(),
                new ConnectionFetches(),
                new LastTransaction(),
                new ClientLink(new ConnectedClient(), new CompletableFuture<>(), reason -> {}),
                ClientThrottles.NONE,
                false,
                ForkJoinPool.commonPool(),
                new ArrayDeque<>(),
                ResponseBuffers.onHeap());
        return response.cast(api.handler().answer(request, call).get(30, TimeUnit.SECONDS));
    }

    private Core coreWith(Map<Class<?>, Object> replaced) throws ReflectiveOperationException {
        List<Object> parts = new ArrayList<>();
        for (RecordComponent part : Core.class.getRecordComponents()) {
            parts.add(replaced.getOrDefault(part.getType(), part.getAccessor().invoke(core)));
        }
        return (Core) Core.class.getConstructors()[0].newInstance(parts.toArray());
    }

    @Override
    public @Nullable Fault elsewhere(int shard, String resource) {
        return takesWrites(shard) ? null : Fault.of(ErrorCode.SHARD_UNAVAILABLE, resource, "The leadership is lost.");
    }

    @Override
    public boolean takesWrites(int shard) {
        return !otherLeaders.containsKey(shard);
    }

    @Override
    public Leader leader(int shard) {
        otherLeaders.putAll(nextLeaders);
        return otherLeaders.getOrDefault(shard, core.partitions().leader(shard));
    }

    @Override
    public void listen(Runnable listener) {}

    @Override
    public void unlisten(Runnable listener) {}

    @Override
    public boolean isCurrent() {
        return outdated == null;
    }

    @Override
    public View look() {
        return glance();
    }

    @Override
    public View glance() {
        return new View(false, reachable, Map.of(), List.of(), List.of());
    }
}
