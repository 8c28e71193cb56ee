package io.millrace.replication.extent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.record.BatchBuilder;
import io.millrace.record.BatchReader;
import io.millrace.record.Compression;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DecompressionTest {
    private final ByteBuffer large = batch(5 << 20);
    private final CompletableFuture<Boolean> release = new CompletableFuture<>();
    private final AtomicInteger loaded = new AtomicInteger();

    @Test
    void onlyOneThreadLoadsALargeBatchAndSmallReadsDoNotWait() throws InterruptedException {
        Thread first = new Thread(this::loadAndHold);
        Thread second = new Thread(this::loadAndHold);
        try {
            first.start();
            second.start();
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> loaded.get() > 0
                            && first.getState() == Thread.State.WAITING
                            && second.getState() == Thread.State.WAITING);
            int records = Decompression.bounded(
                    limits -> BatchReader.readAll(batch(100), 0, limits).size());
            assertThat(records).isOne();
            assertThat(loaded).hasValue(1);
        } finally {
            release.complete(true);
            first.join();
            second.join();
        }
        assertThat(loaded).hasValue(2);
    }

    private void loadAndHold() {
        var _ = Decompression.bounded(limits -> {
            loaded.addAndGet(BatchReader.readAll(large, 0, limits).size());
            return release.join();
        });
    }

    private static ByteBuffer batch(int valueBytes) {
        BatchBuilder builder = new BatchBuilder(0);
        builder.append(1, null, new byte[valueBytes]);
        return builder.build(Compression.LZ4);
    }
}
