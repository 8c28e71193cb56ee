package io.millrace.objects.s3;

import static io.millrace.objects.store.StoreAssertions.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.millrace.objects.StoreSettings;
import io.millrace.objects.fixture.S3Server;
import io.millrace.objects.s3.S3Options.Addressing;
import io.millrace.objects.s3.S3Options.Encryption;
import io.millrace.objects.store.ObjectStore;
import io.millrace.objects.store.ObjectStoreException.Kind;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
class S3OptionsTest {
    /** The mock is the JVM's proxy, so the host names are never resolved. */
    @ParameterizedTest
    @CsvSource({
        "AUTO, store.localhost:9000, store.localhost:9000/backups/a/b",
        "PATH, store.localhost, store.localhost/backups/a/b",
        "VIRTUAL_HOSTED, store.localhost:9000, backups.store.localhost:9000/a/b",
        "AUTO, my_store.localhost:9000, my_store.localhost:9000/backups/a/b",
        "VIRTUAL_HOSTED, my_store.localhost, backups.my_store.localhost/a/b"
    })
    void addressesTheBucket(Addressing addressing, String endpoint, String expected) throws IOException {
        ProxySelector before = ProxySelector.getDefault();
        try (MockS3 proxy = new MockS3()) {
            int port = URI.create(proxy.endpoint()).getPort();
            ProxySelector.setDefault(ProxySelector.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));
            AtomicReference<String> requested = new AtomicReference<>("");
            proxy.script.add(exchange -> {
                requested.set(exchange.getRequestURI().toString());
                MockS3.response(200, "").handle(exchange);
            });

            upload("http://" + endpoint, new S3Options(addressing, null, Encryption.BUCKET_DEFAULT, ""));

            assertThat(requested).hasValue("http://" + expected);
            assertThat(proxy.lastHeaders.getFirst("Host")).isEqualTo(expected.split("/")[0]);
        } finally {
            ProxySelector.setDefault(before);
        }
    }

    @ParameterizedTest
    @CsvSource({"BUCKET_DEFAULT, '', ,", "SSE_S3, '', AES256,", "SSE_KMS, '', aws:kms,", "SSE_KMS, k1, aws:kms, k1"})
    void requestsEncryption(Encryption encryption, String keyId, @Nullable String header, @Nullable String keyHeader)
            throws IOException {
        try (MockS3 server = new MockS3()) {
            upload(server.endpoint(), new S3Options(Addressing.AUTO, null, encryption, keyId));

            assertThat(server.lastHeaders.getFirst("x-amz-server-side-encryption"))
                    .isEqualTo(header);
            assertThat(server.lastHeaders.getFirst("x-amz-server-side-encryption-aws-kms-key-id"))
                    .isEqualTo(keyHeader);
        }
    }

    @Test
    void trustsAPrivateAuthorityOnlyIfItIsConfigured(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("ca.pem");
        SSLContext context;
        try (TrustedCertificate certificate = new TrustedCertificate(directory)) {
            context = certificate.serverContext();
            Files.writeString(file, certificate.pem());
        }
        S3Options trusting = new S3Options(Addressing.AUTO, file, Encryption.BUCKET_DEFAULT, "");
        try (MockS3 server = MockS3.withTls(context)) {
            assertFails(
                    Kind.UNAVAILABLE, "object-store.authorities", () -> upload(server.endpoint(), S3Options.DEFAULTS));
            upload(server.endpoint(), trusting);
            assertThat(server.objects).containsOnlyKeys("a/b");

            Files.writeString(file, "");
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> upload(server.endpoint(), trusting))
                    .withMessageContaining("Cannot read certificates from " + file);
        }
    }

    /** Opening a store sends no request. */
    @Test
    void opensWithoutAnEndpoint() {
        try (ObjectStore store = new StoreSettings("s3://backups", "", "us-east-1", "keys").open(S3Server.KEYS)) {
            assertThat(store).hasToString("s3://backups/");
        }
    }

    private static void upload(String endpoint, S3Options options) {
        try (ObjectStore store =
                new StoreSettings("s3://backups", endpoint, "us-east-1", "keys", options).open(S3Server.KEYS)) {
            store.put("a/b", ByteBuffer.allocate(1));
        }
    }
}
