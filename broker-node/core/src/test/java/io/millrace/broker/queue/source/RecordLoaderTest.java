package io.millrace.broker.queue.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Lane;
import io.millrace.replication.extent.BlockPendingException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Reads of queues that lack an offloaded block. */
final class RecordLoaderTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final Admission admission = new Admission(8 << 20, 8 << 20, Duration.ofSeconds(30));
    private final RecordLoader loader = new RecordLoader(admission, Runnable::run, Runnable::run);
    private final CompletableFuture<Boolean> block = new CompletableFuture<>();

    @Test
    void aReadWaitsForItsBlockWithoutMemory() {
        CompletableFuture<Loaded<String>> result = loader.load("p", memory -> read(null));
        assertThat(result).isNotDone();
        assertThat(admission.usedBytes(Lane.QUEUE_READ)).isZero();

        block.complete(true);

        assertThat(result.thenApply(Loaded::value)).succeedsWithin(PATIENCE).isEqualTo("records");
    }

    @Test
    void anOutageFailsAnOrdinaryRead() {
        assertThat(loader.load("p", memory -> read("refused"))).isCompletedExceptionally();
    }

    @Test
    void theReadOfAFeedOutlastsAnOutageUntilTheFeedEnds() {
        CompletableFuture<String> cause = new CompletableFuture<>();
        AtomicBoolean isOpen = new AtomicBoolean(true);
        CompletableFuture<Loaded<String>> result =
                loader.loadWhile(isOpen::get, cause::complete, "p", memory -> read("refused"));
        assertThat(result).isNotDone();

        assertThat(cause).isCompletedWithValue("refused");
        isOpen.set(false);

        assertThat(result).failsWithin(PATIENCE).withThrowableThat().withMessageContaining("refused");
    }

    private String read(@Nullable String outage) {
        if (!block.isDone()) {
            throw new BlockPendingException(block, outage).asFault("p");
        }
        return "records";
    }
}
