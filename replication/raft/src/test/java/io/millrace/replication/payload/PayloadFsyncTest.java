package io.millrace.replication.payload;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PayloadFsyncTest {
    @Test
    void theCallerCanFsyncTheHeaderWhileThePayloadIsFsynced() {
        CompletableFuture<Void> disk = new CompletableFuture<>();
        CompletableFuture<Void> flushed = new PayloadFsync(0, disk::join).start();
        assertThat(flushed).isNotDone();

        disk.complete(null);

        assertThat(flushed).succeedsWithin(Duration.ofSeconds(30));
    }
}
