package io.millrace.objects.s3;

import static io.millrace.objects.store.StoreAssertions.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.objects.store.ObjectStore;
import io.millrace.objects.store.ObjectStoreException.Kind;
import io.millrace.testing.FullStage;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An upload fails when it makes no progress, and not because it is slow. */
@FullStage
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class UploadTimeoutTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(16);

    /** The buffers of both sockets hold only a part of this. */
    private static final int PACK_BYTES = 64 << 20;

    @Test
    void anUploadThatStallsOverTlsFailsAndTheNextOneSucceeds(@TempDir Path directory) throws Exception {
        Semaphore resume = new Semaphore(0);
        try (TrustedCertificate certificate = new TrustedCertificate(directory);
                MockS3 server = MockS3.withTls(certificate.serverContext());
                ObjectStore store = open(server)) {
            server.script.add(exchange -> resume.acquireUninterruptibly());
            try {
                assertFails(
                        Kind.UNAVAILABLE,
                        "the upload made no progress",
                        () -> store.put("a/stalled", ByteBuffer.allocate(PACK_BYTES)));
                store.put("a/next", ByteBuffer.allocate(1));
            } finally {
                resume.release();
            }
            assertThat(server.objects).containsOnlyKeys("a/next");
        }
    }

    @Test
    void aSlowUploadMayTakeLongerThanTheTimeout() throws Exception {
        AtomicInteger received = new AtomicInteger();
        try (MockS3 server = new MockS3();
                ObjectStore store = open(server)) {
            server.script.add(exchange -> {
                for (int part = 0; part < 64; part++) {
                    LockSupport.parkNanos(part < 34 ? TIMEOUT.toNanos() / 32 : 0);
                    received.addAndGet(exchange.getRequestBody().readNBytes(PACK_BYTES / 64).length);
                }
                MockS3.response(200, "").handle(exchange);
            });

            store.put("a/slow", ByteBuffer.allocate(PACK_BYTES));

            assertThat(received).hasValue(PACK_BYTES);
        }
    }

    private static ObjectStore open(MockS3 server) {
        return S3Store.open(
                new S3Settings(
                        MockS3.BUCKET,
                        "",
                        URI.create(server.endpoint()),
                        "us-east-1",
                        "keys",
                        S3Options.DEFAULTS,
                        TIMEOUT),
                Map.of("AWS_ACCESS_KEY_ID", "testkey", "AWS_SECRET_ACCESS_KEY", "testsecret"));
    }
}
