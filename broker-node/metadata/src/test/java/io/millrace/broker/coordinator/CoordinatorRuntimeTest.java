package io.millrace.broker.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.replication.ShardConfig;
import io.millrace.replication.ShardListener;
import io.millrace.replication.local.LocalReplicatedLog;
import io.millrace.replication.shard.Shard;
import io.millrace.storage.ShardLog;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.storage.log.LogConfig;
import io.millrace.storage.log.ShardLogs;
import io.millrace.time.Time;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CoordinatorRuntimeTest {
    private final ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1);
    private final CoordinatorThread thread = new CoordinatorThread(executor, Time.system(), System::nanoTime);
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final AtomicInteger loads = new AtomicInteger();
    private volatile Supplier<CompletableFuture<?>> loading = () -> CompletableFuture.completedFuture(true);
    private volatile Runnable unloading = () -> {};

    private ShardLog shardLog;
    private Shard shard;
    private LocalReplicatedLog<?> log;
    private LocalShards shards;
    private CoordinatorRuntime runtime;

    @BeforeEach
    void leadInTermOne(@TempDir Path directory) {
        MemoryPartitionIndex index = new MemoryPartitionIndex();
        shardLog = ShardLogs.open(
                directory,
                LogConfig.DEFAULT.withSizes(1 << 20, 64 << 10, 256 << 10),
                DiskFiles.buffered(),
                (what, cause) -> {
                    throw new AssertionError(what, cause);
                },
                index.applied().logEnd());
        shard = new Shard(1, shardLog, index, ShardConfig.DEFAULT, Time.system(), System::nanoTime, ShardListener.NONE);
        var opened = LocalReplicatedLog.open(shardLog, shard.machine(), 1, LocalReplicatedLog.Hook.NONE);
        shard.start(opened);
        log = opened;
        shards = new LocalShards(() -> List.of(shard));
        runtime = new CoordinatorRuntime("tests", thread, shards, new Coordinator() {
            @Override
            public CompletableFuture<?> load(LeaderTerm term) {
                events.add("load " + term.term());
                loads.incrementAndGet();
                return loading.get();
            }

            @Override
            public void unload(LeaderTerm term) {
                events.add("unload " + term.term());
                unloading.run();
            }

            @Override
            public void refresh() {
                events.add("refresh");
            }
        });
    }

    @AfterEach
    void close() {
        executor.shutdownNow();
        shard.close();
        shardLog.close();
    }

    private <T> T onThread(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, thread::run)
                .orTimeout(20, TimeUnit.SECONDS)
                .join();
    }

    /** Returns the callbacks since the last call, including those that are due. */
    private List<String> callbacks() {
        return onThread(() -> {
            List<String> all = new ArrayList<>(events);
            events.clear();
            return all;
        });
    }

    private void start() {
        runtime.start();
        assertThat(callbacks()).containsExactly("load 1", "refresh");
    }

    @Test
    void loadsEachTermOnceAndUnloadsItBeforeTheNext() {
        start();
        shards.changed();
        assertThat(callbacks()).containsExactly("refresh");
        log.bumpTerm();
        shards.changed();
        assertThat(callbacks()).containsExactly("unload 1", "load 2", "refresh");
        log.loseLeadership();
        shards.changed();
        assertThat(callbacks()).containsExactly("unload 2", "refresh");
    }

    @Test
    void aTermThatWasUsedBeforeItsNotificationIsUnloaded() {
        start();
        log.bumpTerm();
        assertThat(onThread(() -> runtime.term(shard))).isEqualTo(new LeaderTerm(shard, 2));
        assertThat(callbacks()).containsExactly("unload 1", "load 2");
        log.loseLeadership();
        assertThat(onThread(() -> runtime.term(shard) == null)).isTrue();
        assertThat(callbacks()).containsExactly("unload 2");
    }

    @Test
    void aLoadIsRepeatedUntilItSucceeds() {
        loading = () -> switch (loads.get()) {
            case 1 -> throw new IllegalStateException("thrown");
            case 2 -> CompletableFuture.failedFuture(new IllegalStateException("returned"));
            default -> CompletableFuture.completedFuture(true);
        };
        runtime.start();
        await().until(() ->
                loads.get() == 3 && onThread(() -> executor.getQueue().isEmpty()));
        assertThat(callbacks()).containsExactly("load 1", "refresh", "load 1", "load 1");
    }

    @Test
    void aLoadIsNotRepeatedAfterItsTerm() {
        CompletableFuture<?> load = new CompletableFuture<>();
        loading = () -> load;
        start();
        onThread(() -> {
            thread.whenComplete(
                    load, (done, failure) -> thread.run(log::loseLeadership)); // once the retry is scheduled
            return load.completeExceptionally(new IllegalStateException("failed"));
        });
        await().until(() -> onThread(() -> executor.getQueue().isEmpty()));
        assertThat(callbacks()).isEmpty();
    }

    @Test
    void anUnloadThatThrowsDoesNotPreventTheNextLoad() {
        start();
        unloading = () -> {
            throw new IllegalStateException("a bug");
        };
        log.bumpTerm();
        shards.changed();
        assertThat(callbacks()).containsExactly("unload 1", "load 2", "refresh");
    }
}
