package io.millrace.broker.admission;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

final class FairExecutorTest {
    @Test
    void aConnectionWithManyTasksDelaysAnotherByOne() {
        ArrayDeque<Runnable> pool = new ArrayDeque<>();
        FairExecutor fair = new FairExecutor(pool::add, 2);
        List<String> order = new ArrayList<>();
        Executor flooding = fair.newQueue();
        for (int i = 0; i < 100; i++) {
            flooding.execute(() -> order.add("flood"));
        }
        fair.newQueue().execute(() -> order.add("single"));

        assertThat(pool).hasSize(2);
        while (!pool.isEmpty()) {
            pool.remove().run();
        }
        assertThat(order).hasSize(101).startsWith("flood", "single");
    }
}
