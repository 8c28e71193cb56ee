package io.millrace.broker.rpc.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class StartCallsTest {
    private final List<CompletableFuture<String>> made = new ArrayList<>();
    private final CompletableFuture<String> result =
            StartCalls.run(calls -> calls.call(this::call) + calls.call(this::call), Runnable::run);

    private CompletableFuture<String> call() {
        CompletableFuture<String> response = new CompletableFuture<>();
        made.add(response);
        return response;
    }

    @Test
    void makesEachCallOnceAndWaitsWithoutAThread() {
        made.get(0).complete("a");
        assertThat(result).isNotDone();
        made.get(1).complete("b");

        assertThat(result).isCompletedWithValue("ab");
        assertThat(made).hasSize(2);
    }

    @Test
    void endsAtTheFirstFailedCall() {
        made.get(0).completeExceptionally(new IllegalStateException("lost"));

        assertThat(result).failsWithin(Duration.ZERO).withThrowableThat().withMessageContaining("lost");
        assertThat(made).hasSize(1);
    }
}
