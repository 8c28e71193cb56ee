package io.millrace.broker.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.replication.Isolation;
import io.millrace.replication.extent.BlockPendingException;
import io.millrace.replication.extent.BlockSource;
import io.millrace.replication.shard.ShardSnapshot;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.tier.BlockPlan;
import io.millrace.replication.state.tier.BlockPlans;
import io.millrace.storage.PackId;
import io.millrace.storage.index.ExtentRow;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fetches from a shard that has records in an object store. */
final class OffloadedFetchTest extends FetchFixture {
    OffloadedFetchTest(@TempDir Path directory) {
        super(directory);
    }

    @Test
    void aConsumerAtTheEndStaysOnTheEventLoopWithAnObjectStore() {
        offloadFirstPartition();
        append(0, 10);

        assertThat(nextOffset(fetch(1, null))).isEqualTo(2);
        assertThat(readers).isEmpty();
    }

    @Test
    void aFetchOfOffloadedRecordsEndsWhenTheirBlockIsLoaded() {
        OneBlock block = offloadFirstPartition();
        CompletableFuture<FetchResult> result = fetch(0, null);
        run(readers);
        assertThat(result).as("only a timer on the loop may end the wait").isNotDone();

        block.load.complete(true);
        run(loop);
        run(readers);

        assertThat(nextOffset(result)).isEqualTo(1);
    }

    @Test
    void aBlockThatIsNotLoadedDelaysNoOtherPart() {
        offloadFirstPartition();
        append(1, 10);
        List<FetchQuery.Part> parts = parts(2);
        PendingFetch session = client.alone(Caller.BROKER, waiting(parts, 1));
        CompletableFuture<FetchResult> result = started(session);

        run(readers);

        assertThat(result).isDone();
        assertThat(join(result).answers())
                .extracting(answer -> ((FetchAnswer.Records) answer).nextOffset())
                .containsExactly(0L, 1L);
    }

    @Test
    void onlyAClientWithOtherPartitionsStopsWaitingForMemoryEarly() {
        OneBlock block = offloadFirstPartition();
        block.waitsForMemory.set(true);
        assertThat(waitMillis(1, 0)).as("the first fetch").isEqualTo(1_000);
        assertThat(waitMillis(2, 0, 1)).as("more partitions").isEqualTo(1_000);
        assertThat(waitMillis(3, 0)).as("other partitions").isEqualTo(10);

        block.waitsForMemory.set(false);
        assertThat(waitMillis(4, 0)).as("a running load").isEqualTo(1_000);
    }

    /** Returns the timeout that a fetch of these partitions sets. */
    private long waitMillis(int... partitions) {
        List<FetchQuery.Part> parts =
                IntStream.of(partitions).mapToObj(number -> part(number, 0)).toList();
        PendingFetch fetch = client.alone(Caller.BROKER, new FetchQuery(parts, 1, MAX_BYTES, 0, Isolation.COMMITTED));
        fetch.start(() -> {});
        run(readers);
        fetch.abandon();
        return TimeUnit.NANOSECONDS.toMillis(lastWaitNanos.getAndSet(0));
    }

    /** Appends a record to the first partition, and offloads it. */
    private OneBlock offloadFirstPartition() {
        append(0, 10);
        try (ShardSnapshot snapshot = join(shard.snapshots().take(1))) {
            Partition partition = Objects.requireNonNull(shard.table().get(new PartitionId(TOPIC, 0)));
            BlockPlan plan = Objects.requireNonNull(BlockPlans.next(snapshot.rows(), partition, 0, Long.MAX_VALUE));
            OneBlock source =
                    new OneBlock(snapshot.read(plan).get(0).bytes(), new CompletableFuture<>(), new AtomicBoolean());
            var uploaded = plan.at(new PackId(1, 1, 1), 8);
            shard.blockCommands().commit(1, List.of(uploaded));
            assertThat(shard.blockCommands().evict(List.of(uploaded.block()))).isEqualTo(1);
            shard.blockLoader().readFrom(() -> source);
            fetches.expectOffloadedRecords();
            return source;
        }
    }

    private record OneBlock(ByteBuffer content, CompletableFuture<Boolean> load, AtomicBoolean waitsForMemory)
            implements BlockSource {
        @Override
        public ByteBuffer bytes(ExtentRow block) {
            if (!load.isDone()) {
                throw new BlockPendingException(load, null);
            }
            return content;
        }

        @Override
        public @Nullable ByteBuffer loaded(ExtentRow block) {
            return load.isDone() ? content : null;
        }

        @Override
        public @Nullable BlockPendingException request(ExtentRow block) {
            return load.isDone() ? null : new BlockPendingException(load, null, waitsForMemory.get());
        }

        @Override
        public void readAhead(List<ExtentRow> blocks) {}

        @Override
        public void release(ExtentRow block) {}
    }

    @Test
    void aPartitionThatIsNotReadCostsNoLookupAndHasItsTurnLater() {
        offloadFirstPartition().load.complete(true);
        UUID group = fetches.groups.withoutMembers(Caller.BROKER.qualify("g"), deadline());
        List<FetchQuery.Part> parts = new ArrayList<>();
        for (int number = 1; number < 30; number++) {
            append(number, VALUE_BYTES);
            parts.add(new FetchQuery.Part(
                    null, "t", number, 0, MAX_BYTES, new FetchQuery.Fence("g", claim(number, group, new UUID(2, 1)))));
        }
        for (int turn = 0; turn <= parts.size(); turn++) {
            indexViews.set(0);
            PendingFetch fetch =
                    client.alone(Caller.BROKER, new FetchQuery(parts, 1, MAX_BYTES, 0, Isolation.COMMITTED));
            CompletableFuture<FetchResult> result = started(fetch);
            run(readers);

            assertThat(join(result).answers())
                    .filteredOn(
                            answer -> ((FetchAnswer.Records) answer).batches().hasRemaining())
                    .extracting(FetchAnswer::part)
                    .containsExactly(turn % parts.size());
            assertThat(indexViews).hasValueLessThanOrEqualTo(6);
        }
    }
}
