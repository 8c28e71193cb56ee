package io.millrace.broker.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.Groups;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.replication.Isolation;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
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
                new ShardCommands(
                        partitions, 100, Router.standalone(partitions::image, System::nanoTime), System::nanoTime),
                new Random(1));
        return new Fetches(
                partitions,
                groups,
                System::nanoTime,
                ReadResources.of(
                        handedOver::add, handedOver::add, timers, new Admission(1 << 20, 1, Duration.ofMinutes(1)), 0),
                Fetches.ReadListener.NONE);
    }

    private static PendingFetch open(Fetches fetches) {
        FetchQuery.Part part = new FetchQuery.Part(null, "nowhere", 0, 0, 100, null);
        return client(fetches)
                .full(Caller.BROKER, new FetchQuery(List.of(part), 1, 100, 1_000_000_000, Isolation.COMMITTED));
    }

    private static ClientFetches client(Fetches fetches) {
        return new ClientFetches(fetches, new Admission(64 << 20, 1, Duration.ofMinutes(1)), Runnable::run);
    }

    @AfterEach
    void stop() {
        timers.shutdownNow();
    }

    @Test
    void aReadBeginsWhereItCame() {
        open(fetches()).start(readable::incrementAndGet);
        assertThat(readable).hasValue(1);
        assertThat(handedOver).isEmpty();
    }

    @Test
    void aReadOfManyPartitionsBeginsOnAReaderThread() {
        FetchQuery.Part part = new FetchQuery.Part(null, "nowhere", 0, 0, 100, null);
        List<FetchQuery.Part> parts = Collections.nCopies(QueryReader.MAX_LOOP_PARTS + 1, part);
        client(fetches())
                .full(Caller.BROKER, new FetchQuery(parts, 1, 100, 1_000_000_000, Isolation.COMMITTED))
                .start(readable::incrementAndGet);
        assertThat(readable).hasValue(0);
        assertThat(handedOver).hasSize(1);
        handedOver.remove().run();
        assertThat(readable).hasValue(1);
    }

    @Test
    void aSessionThatWasAbandonedBeforeItsStartNeitherWaitsNorReads() {
        Fetches fetches = fetches();
        PendingFetch session = open(fetches);
        session.abandon();
        session.start(readable::incrementAndGet);
        assertThat(readable).hasValue(0);
        assertThat(fetches.waiting()).isZero();
        assertThat(session.read(Integer.MAX_VALUE, ResponseBuffers.onHeap(), FetchResult::answers))
                .isCompletedWithValue(List.of());
    }
}
