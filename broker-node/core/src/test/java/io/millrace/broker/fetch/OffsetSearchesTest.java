package io.millrace.broker.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.extent.BlockPendingException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Each query is the number of the block that it needs, which is also its answer. */
final class OffsetSearchesTest {
    private static final int FAILED = -1;

    private final List<Integer> queries =
            IntStream.range(0, 3 * OffsetSearches.WINDOW).boxed().toList();
    private final Map<Integer, CompletableFuture<Boolean>> loads = new HashMap<>();
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private @Nullable String outage;
    private boolean isLate;

    private final OffsetSearches<Integer, Integer> searches =
            new OffsetSearches<>(queries, this::find, (query, failure) -> FAILED, () -> isLate);

    private int find(int block) {
        CompletableFuture<Boolean> load = loads.computeIfAbsent(block, any -> new CompletableFuture<>());
        if (!load.isDone()) {
            throw new BlockPendingException(load, outage).asFault("partition");
        }
        return block;
    }

    private void completeLoads() {
        loads.values().forEach(load -> load.complete(true));
        tasks.remove().run();
    }

    @Test
    void aWindowOfBlocksLoadsWithoutAThread() {
        CompletableFuture<List<Integer>> answers = searches.start(tasks::add);

        for (int round = 1; round <= 3; round++) {
            assertThat(loads).hasSize(round * OffsetSearches.WINDOW);
            assertThat(answers).isNotDone();
            completeLoads();
        }
        assertThat(answers).isCompletedWithValue(queries);
    }

    @Test
    void theDeadlineKeepsTheAnswersSoFar() {
        CompletableFuture<List<Integer>> answers = searches.start(tasks::add);
        isLate = true;
        completeLoads();

        assertThat(answers)
                .isCompletedWithValue(queries.stream()
                        .map(query -> query < OffsetSearches.WINDOW ? query : FAILED)
                        .toList());
    }

    @Test
    void anOutageIsNotAwaited() {
        outage = "it is down";

        assertThat(searches.start(tasks::add).getNow(List.of()))
                .hasSameSizeAs(queries)
                .containsOnly(FAILED);
    }
}
