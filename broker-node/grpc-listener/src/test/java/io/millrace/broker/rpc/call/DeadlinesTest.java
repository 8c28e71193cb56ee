package io.millrace.broker.rpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.Deadline;
import io.millrace.broker.forward.SplitCalls;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class DeadlinesTest {
    private static final Deadline.Ticker STOPPED = new Deadline.Ticker() {
        @Override
        public long nanoTime() {
            return 0;
        }
    };

    @Test
    void onlyThePartsOfAReadEndBeforeTheDeadlineOfTheClient() {
        Deadlines deadlines = new Deadlines(Duration.ofSeconds(30), () -> 0);
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        try (var call = Context.ROOT.withDeadline(Deadline.after(10, TimeUnit.SECONDS, STOPPED), timer)) {
            call.run(() -> {
                assertThat(Duration.ofNanos(deadlines.ofParts(SplitCalls.LIST_OFFSETS)))
                        .hasSeconds(9);
                assertThat(Duration.ofNanos(deadlines.ofParts(SplitCalls.COMMIT)))
                        .hasSeconds(10);
            });
        } finally {
            timer.shutdownNow();
        }
    }
}
