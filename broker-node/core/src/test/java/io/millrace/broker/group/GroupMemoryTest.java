package io.millrace.broker.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.admission.HeapPressure;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class GroupMemoryTest {
    private static final int MIB = 1 << 20;

    private final GroupMemory memory = new GroupMemory(16 * MIB, new HeapPressure(), () -> 0);

    @Test
    void largeRequestsThatWaitAreLimited() {
        CompletableFuture<Void> first = new CompletableFuture<>();
        memory.holdUntil(first, 20 * MIB);
        memory.holdUntil(new CompletableFuture<>(), 1000);
        assertThatThrownBy(() -> memory.holdUntil(new CompletableFuture<>(), MIB))
                .hasMessageContaining("large group requests");

        first.completeExceptionally(new IllegalStateException());
        memory.holdUntil(new CompletableFuture<>(), 4 * MIB);
        memory.holdUntil(new CompletableFuture<>(), 4 * MIB);
    }

    @Test
    void aFullBrokerAdmitsOnlyMembersThatDoNotGrow() {
        GroupMemory.Account group = memory.open();
        group.settle(16 * MIB);
        memory.admit(this, 0, "group/g");
        assertThat(group.maxSessionNanos()).isEqualTo(Long.MAX_VALUE);

        assertThatThrownBy(() -> memory.admit(this, 1, "group/g")).hasMessageContaining("limits.bytes-in-flight");
        assertThat(group.maxSessionNanos()).isEqualTo(TimeUnit.MINUTES.toNanos(1));
        group.settle(MIB);
        assertThat(group.maxSessionNanos()).isEqualTo(Long.MAX_VALUE);
    }
}
