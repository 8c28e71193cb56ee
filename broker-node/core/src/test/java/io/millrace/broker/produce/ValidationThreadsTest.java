package io.millrace.broker.produce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.record.BatchBuilder;
import io.millrace.record.BatchHeader;
import io.millrace.record.BatchValidator;
import io.millrace.record.Compression;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** Expensive batches delay only their own connection and each other. The test runs the tasks of the pools itself. */
class ValidationThreadsTest {
    private final Queue<Runnable> small = new ArrayDeque<>();
    private final Queue<Runnable> medium = new ArrayDeque<>();
    private final Queue<Runnable> large = new ArrayDeque<>();
    private final ValidationThreads threads = new ValidationThreads(small::add, medium::add, large::add);
    private final List<String> ended = new ArrayList<>();

    @Test
    void aBatchWaitsOnlyForItsConnectionAndForBatchesOfItsCost() {
        AppendOrder flooding = new AppendOrder();
        validate(flooding, "large", 8 << 20);
        validate(flooding, "small behind large", 100);
        flooding.whenIdle(() -> ended.add("idle"));
        validate(new AppendOrder(), "medium", 1 << 20);
        validate(new AppendOrder(), "small", 100);
        runAll(small);
        assertThat(ended).containsExactly("small");
        runAll(medium);
        assertThat(ended).containsExactly("small", "medium");
        runAll(large);
        runAll(small);
        assertThat(ended).containsExactly("small", "medium", "large", "small behind large", "idle");
    }

    @Test
    void aRefusedBatchDoesNotHoldUpTheNext() {
        AppendOrder order = new AppendOrder();
        validate(order, "too large", 65 << 20);
        order.whenIdle(() -> ended.add("idle"));
        List.of(small, medium, large).forEach(ValidationThreadsTest::runAll);
        assertThat(ended).containsExactly("too large: refused", "idle");
    }

    @Test
    void anActionThatThrowsDoesNotHoldUpTheNext() {
        AppendOrder order = new AppendOrder();
        assertThatThrownBy(() -> order.whenIdle(() -> {
                    throw new IllegalStateException("closed");
                }))
                .isInstanceOf(IllegalStateException.class);
        order.whenIdle(() -> ended.add("idle"));
        assertThat(ended).containsExactly("idle");
    }

    private void validate(AppendOrder order, String name, int valueBytes) {
        BatchBuilder builder = new BatchBuilder(0);
        builder.append(1, null, new byte[valueBytes]);
        ByteBuffer batch = builder.build(Compression.LZ4);
        BatchHeader header = BatchHeader.read(batch, 0);
        order.add(() -> threads.run(batch, header, limits -> BatchValidator.verifyRecords(batch, header, limits))
                .whenComplete((timestamps, failure) -> ended.add(failure == null ? name : name + ": refused")));
    }

    private static void runAll(Queue<Runnable> pool) {
        while (!pool.isEmpty()) {
            pool.remove().run();
        }
    }
}
