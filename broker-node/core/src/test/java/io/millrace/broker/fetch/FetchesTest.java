package io.millrace.broker.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.broker.leader.LeaderClient;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.Groups;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metadata.routing.ShardCommands;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class FetchesTest {
    private final ScheduledExecutorService timers = Executors.newSingleThreadScheduledExecutor();
    private final Queue<Runnable> handedOver = new ArrayDeque<>();
    private final AtomicInteger readable = new AtomicInteger();

    private Fetches fetches() {
        Partitions partitions = new Partitions(() -> ClusterImage.EMPTY, shard -> null, Routes.alone(1, shard -> null));
        Groups groups = new Groups(
                partitions,
                new ShardCommands(partitions, 100, LeaderClient.standalone(System::nanoTime), System::nanoTime),
                new Random(1));
        return new Fetches(partitions, groups, System::nanoTime, handedOver::add, timers, Fetches.ReadListener.NONE);
    }

    private static FetchSession open(Fetches fetches, FetchQuery.@Nullable Fence fence) {
        FetchQuery.Part part = new FetchQuery.Part(null, "nowhere", 0, 0, 100, fence);
        return fetches.open(Caller.BROKER, new FetchQuery(List.of(part), 1, 100, 1_000_000_000));
    }

    private void start(FetchQuery.@Nullable Fence fence) {
        open(fetches(), fence).start(readable::incrementAndGet);
    }

    @AfterEach
    void stop() {
        timers.shutdownNow();
    }

    @Test
    void aReadBeginsWhereItCame() {
        start(null);
        assertThat(readable).hasValue(1);
        assertThat(handedOver).isEmpty();
    }

    /** Which may ask another broker for the group, and wait for the answer: on the thread of the network that would bring it, for ever. */
    @Test
    void aReadForAGroupBeginsOnAThreadThatMayWait() {
        start(new FetchQuery.Fence("group", 1));
        assertThat(readable).hasValue(0);
        assertThat(handedOver).hasSize(1);
        handedOver.remove().run();
        assertThat(readable).hasValue(1);
    }

    @Test
    void aSessionThatWasAbandonedBeforeItsStartNeitherWaitsNorReads() {
        Fetches fetches = fetches();
        FetchSession session = open(fetches, null);
        session.abandon();
        session.start(readable::incrementAndGet);
        assertThat(readable).hasValue(0);
        assertThat(fetches.waiting()).isZero();
        assertThat(session.read(Integer.MAX_VALUE).answers()).isEmpty();
    }
}
