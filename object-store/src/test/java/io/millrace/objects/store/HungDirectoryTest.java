package io.millrace.objects.store;

import static io.millrace.objects.store.StoreAssertions.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.objects.store.ObjectStoreException.Kind;
import io.millrace.testing.FullStage;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Opening a named pipe blocks until its other end is opened. Like a call to a hung mount, it cannot be interrupted. */
@FullStage
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HungDirectoryTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final ConditionFactory SOON =
            await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(5));

    @TempDir
    Path root;

    @Test
    void aHungReadFailsAndDoesNotBlockOtherRequests() throws Exception {
        Path pipe = pipe("object");
        try (ObjectStore store = new DirectoryStore(root, TIMEOUT, 0)) {
            assertStalls(() -> store.get("object", 0, 1));
            assertThat(store.head("other")).isEmpty();
            Files.newOutputStream(pipe).close();
        }
    }

    @Test
    void anAbandonedWriteReleasesItsBytesAndStoresNothing() throws Exception {
        Path pipe = pipe("object.0.tmp");
        try (ObjectStore store = new DirectoryStore(root, TIMEOUT, 0)) {
            WeakReference<byte[]> bytes = abandonWrite(store);
            SOON.until(() -> {
                System.gc();
                return bytes.get() == null;
            });

            try (var written = Files.newInputStream(pipe)) {
                assertThat(written.read()).isEqualTo(-1);
            }
            SOON.untilAsserted(() -> assertThat(root).isEmptyDirectory());
        }
    }

    private static WeakReference<byte[]> abandonWrite(ObjectStore store) {
        byte[] bytes = new byte[1 << 20];
        assertStalls(() -> store.put("object", ByteBuffer.wrap(bytes)));
        return new WeakReference<>(bytes);
    }

    @Test
    void aSlowRequestMayTakeLongerThanTheTimeout() {
        try (FileRequests requests = new FileRequests(TIMEOUT)) {
            String result = requests.run("read", root, new FileRequest(), request -> {
                for (int step = 0; step < 110; step++) {
                    LockSupport.parkNanos(TIMEOUT.toNanos() / 100);
                    request.nextStep();
                }
                return "done";
            });
            assertThat(result).isEqualTo("done");
        }
    }

    @Test
    void limitsTheHungThreadsAndRecoversWhenTheyReturn() {
        CompletableFuture<Boolean> mount = new CompletableFuture<>();
        AtomicInteger started = new AtomicInteger();
        try (FileRequests requests = new FileRequests(Duration.ofMillis(20))) {
            Runnable read = () -> requests.run("read", root, new FileRequest(), request -> {
                started.incrementAndGet();
                return mount.join();
            });
            while (started.get() < FileRequests.MAX_RUNNING) {
                assertStalls(read);
            }
            assertStalls(read);
            assertThat(started).hasValue(FileRequests.MAX_RUNNING);

            mount.complete(true);
            SOON.ignoreException(ObjectStoreException.class).untilAsserted(read::run);
        }
    }

    private static void assertStalls(Runnable request) {
        assertFails(Kind.UNAVAILABLE, "the file system made no progress", request::run);
    }

    private Path pipe(String name) throws Exception {
        Path pipe = root.resolve(name);
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        return pipe;
    }
}
