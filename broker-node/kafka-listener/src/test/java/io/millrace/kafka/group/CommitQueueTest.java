package io.millrace.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import io.millrace.time.Time;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CommitQueueTest {
    @Test
    void aCommitDoesNotOvertakeOneForThePartitionsFormerShard() throws Exception {
        ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
        try {
            BlockingQueue<Runnable> writes = new LinkedBlockingQueue<>();
            List<StoredPosition> written = new ArrayList<>();
            CommitQueue queue = new CommitQueue(
                    new CoordinatorThread(executor, Time.system(), System::nanoTime),
                    writes::add,
                    (generation, positions) -> written.addAll(positions));

            var _ = executor.submit(() -> List.of(queue.add(1, 0, List.of(at(10))), queue.add(2, 0, List.of(at(20)))))
                    .get();

            assertThat(writes).hasSize(1);
            writes.remove().run();
            Objects.requireNonNull(writes.poll(1, TimeUnit.MINUTES)).run();
            assertThat(written).containsExactly(at(10), at(20));
        } finally {
            executor.shutdownNow();
        }
    }

    private static StoredPosition at(long offset) {
        return new StoredPosition(new PartitionId(new UUID(1, 1), 0), offset, -1, "");
    }
}
