package io.millrace.objects.s3;

import static io.millrace.objects.s3.MockS3.error;
import static io.millrace.objects.s3.MockS3.response;
import static io.millrace.objects.store.StoreAssertions.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.sun.net.httpserver.HttpHandler;
import io.millrace.objects.StoreSettings;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.PackWriter;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.DeletedObjects;
import io.millrace.objects.store.ObjectStore;
import io.millrace.objects.store.ObjectStoreContract;
import io.millrace.objects.store.ObjectStoreException.Kind;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.retries.api.AcquireInitialTokenRequest;
import software.amazon.awssdk.retries.api.RefreshRetryTokenRequest;
import software.amazon.awssdk.retries.api.RefreshRetryTokenResponse;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.retries.api.RetryToken;
import software.amazon.awssdk.services.s3.model.S3Exception;

@Timeout(120)
class S3StoreTest extends ObjectStoreContract {
    private static final Map<String, String> KEYS =
            Map.of("AWS_ACCESS_KEY_ID", "testkey", "AWS_SECRET_ACCESS_KEY", "testsecret");

    private final MockS3 server = new MockS3();
    private final ObjectStore store = open("s3://backups/some/prefix/", "keys", KEYS);

    S3StoreTest() throws IOException {}

    private ObjectStore open(String url, String credentials, Map<String, String> environment) {
        return new StoreSettings(url, server.endpoint(), "eu-west-1", credentials).open(environment);
    }

    @Override
    protected ObjectStore store() {
        return store;
    }

    @Override
    protected void plant(String key) {
        server.objects.put("some/prefix/" + key, new byte[1]);
    }

    @AfterEach
    void stop() {
        store.close();
        server.close();
    }

    @Test
    void sendsASignedPlainBodyBelowItsPrefix() {
        store.put("a/b", text("plain"));

        assertThat(server.objects).containsOnlyKeys("some/prefix/a/b");
        assertThat(server.lastHeaders.getFirst("Authorization")).contains("Credential=testkey/", "/eu-west-1/s3/");
        assertThat(server.lastHeaders.keySet())
                .noneMatch(name -> name.contains("checksum") || name.equalsIgnoreCase("Content-Encoding"));
    }

    @ParameterizedTest
    @CsvSource({
        "403, InvalidAccessKeyId, DENIED, the credentials are wrong",
        "403, SignatureDoesNotMatch, DENIED, the credentials are wrong",
        "403, AccessDenied, DENIED, s3:ListBucket",
        "403, InvalidObjectState, DENIED, the object is archived",
        "403, RequestTimeTooSkewed, DENIED, clocks",
        "403, QuotaExceeded, FULL, the object store is full (QuotaExceeded: from the mock)",
        "400, XMinioAdminBucketQuotaExceeded, FULL, the object store is full",
        "507, Unknown, FULL, the object store is full",
        "404, NoSuchBucket, NO_STORE, the bucket does not exist",
        "301, PermanentRedirect, NO_STORE, object-store.region",
        "404, PageOfAProxy, UNAVAILABLE, PageOfAProxy"
    })
    void namesTheCauseOfAFailure(int status, String code, Kind kind, String message) {
        server.script.add(error(status, code));
        assertFails(kind, message, () -> store.get("a/b", 0, 1));
    }

    @Test
    void repeatsARequestIfTheServerIsBusy() {
        store.put("a/b", text("x"));
        server.script.addAll(List.of(error(503, "SlowDown"), error(500, "InternalError")));
        assertThat(store.page("a", "")).hasSize(1);

        server.script.addAll(Collections.nCopies(Retries.ATTEMPTS + 1, error(502, "BadGateway")));
        assertFails(
                Kind.UNAVAILABLE,
                "BadGateway",
                () -> new Repository(store, "a").putPack(new ObjectId(1, 1), new PackWriter()));
        assertThat(server.script).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"503, SlowDown", "503, SlowDownWrite", "429, TooManyRequests"})
    void doublesItsDelayWhileItIsThrottled(int status, String code) {
        Throwable throttled = S3Exception.builder()
                .statusCode(status)
                .awsErrorDetails(AwsErrorDetails.builder().errorCode(code).build())
                .build();
        RetryStrategy retries = Retries.strategy();
        RetryToken token = retries.acquireInitialToken(AcquireInitialTokenRequest.create("test"))
                .token();
        for (int millis : List.of(500, 1_000, 2_000)) {
            RefreshRetryTokenResponse retry = retries.refreshRetryToken(RefreshRetryTokenRequest.builder()
                    .token(token)
                    .failure(throttled)
                    .build());
            assertThat(retry.delay()).isGreaterThanOrEqualTo(Duration.ofMillis(millis));
            token = retry.token();
        }
    }

    /** The JDK's HTTP server always asks for the body, so this test uses a socket. */
    @Test
    void keepsTheReasonIfAnUploadIsRefusedBeforeItsBody() throws Exception {
        String error = "<Error><Code>AccessDenied</Code><Message>by a policy</Message></Error>";
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                ObjectStore refusing = new StoreSettings(
                                "s3://backups", "http://127.0.0.1:" + listener.getLocalPort(), "us-east-1", "keys")
                        .open(KEYS)) {
            listener.setSoTimeout(60_000);
            Future<?> upload = CompletableFuture.runAsync(() ->
                    assertFails(Kind.DENIED, "by a policy", () -> refusing.put("a/b", ByteBuffer.allocate(16 << 20))));
            try (Socket socket = listener.accept()) {
                BufferedReader request = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
                List<String> headers =
                        request.lines().takeWhile(line -> !line.isEmpty()).toList();
                String response = "HTTP/1.1 403 Forbidden\r\nContent-Length: " + error.length() + "\r\n\r\n" + error;
                socket.getOutputStream().write(response.getBytes(UTF_8));
                assertThat(headers).contains("Expect: 100-continue");
            }
            upload.get();
        }
    }

    @Test
    void doesNotWriteToAMissingBucket() {
        try (ObjectStore other = open("s3://mistyped", "keys", KEYS)) {
            assertFails(Kind.NO_STORE, "Cannot list", () -> new Repository(other, "a").create("cluster"));
            assertFails(Kind.NO_STORE, "s3://mistyped", () -> other.head("a/b"));
        }
    }

    /** @param length that the response announces; 0: it is chunked, and ends properly but early */
    private static HttpHandler cutResponse(int length) {
        return exchange -> {
            exchange.getResponseHeaders().set("Content-Range", "bytes 0-9/10");
            exchange.sendResponseHeaders(200, length);
            exchange.getResponseBody().write("<Lis".getBytes(UTF_8));
            exchange.getResponseBody().flush();
            throw new IOException("closes the connection");
        };
    }

    @Test
    void repeatsARequestWhoseResponseWasCut() {
        store.put("a/b", text("0123456789"));

        server.script.addAll(List.of(cutResponse(10), cutResponse(0)));
        assertThat(store.get("a/b", 0, 10)).asString(UTF_8).isEqualTo("0123456789");
        server.script.add(cutResponse(10));
        assertThat(store.get("a/b", 100)).asString(UTF_8).isEqualTo("0123456789");
        server.script.add(cutResponse(10));
        assertThat(store.page("a", "")).hasSize(1);
    }

    @Test
    void aBrokenResponseIsNoDamage() {
        server.script.addAll(Collections.nCopies(Retries.ATTEMPTS, cutResponse(10)));
        assertFails(Kind.UNAVAILABLE, "Cannot read a/b", () -> store.get("a/b", 0, 10));

        server.script.add(response(200, "all"));
        assertFails(Kind.UNAVAILABLE, "ignored the range", () -> store.get("a/b", 1, 3));

        server.script.add(response(200, "<html>"));
        assertFails(Kind.UNAVAILABLE, "Cannot read a/b", () -> store.get("a/b", 0, 10));

        server.script.add(response(200, "<html><body>a login page</body></html>"));
        assertFails(Kind.UNAVAILABLE, "not a listing", () -> store.page("a", ""));

        server.script.add(response(200, "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"));
        assertFails(Kind.UNAVAILABLE, "does not continue", () -> store.page("a", ""));
    }

    @Test
    void readsAResponseWithoutALength() {
        for (int i = 0; i < 2; i++) {
            server.script.add(exchange -> {
                exchange.getResponseHeaders().set("Content-Range", "bytes 0-2/3");
                exchange.sendResponseHeaders(206, 0);
                exchange.getResponseBody().write("abc".getBytes(UTF_8));
            });
        }
        assertThat(store.get("a/b", 0, 3)).asString(UTF_8).isEqualTo("abc");
        assertThat(store.get("a/b", 100)).asString(UTF_8).isEqualTo("abc");
    }

    @Test
    void givesUpOnASilentServer() {
        Semaphore testEnded = new Semaphore(0);
        server.script.add(exchange -> testEnded.acquireUninterruptibly());
        S3Settings settings = new S3Settings(
                "backups",
                "",
                URI.create(server.endpoint()),
                "us-east-1",
                "keys",
                S3Options.DEFAULTS,
                Duration.ofMillis(400));
        try (ObjectStore impatient = S3Store.open(settings, KEYS)) {
            assertFails(Kind.UNAVAILABLE, server.endpoint(), () -> impatient.get("a/b", 0, 1));
        } finally {
            testEnded.release();
        }
    }

    @Test
    void warnsOfVersioningAndLifecycleRules() {
        server.script.add(response(200, "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"));
        server.script.add(response(200, rule("some/")));
        assertThat(store.warnings())
                .satisfiesExactly(
                        first -> assertThat(first).contains("versioning"),
                        second -> assertThat(second).contains("lifecycle rule"));

        server.script.add(response(200, "<VersioningConfiguration/>"));
        server.script.add(response(200, rule("logs/")));
        assertThat(store.warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "<Prefix>some/</Prefix>, '', 0",
        "'', '', 0",
        "<Prefix>some/prefix/a/</Prefix>, '', 1",
        "<ObjectSizeLessThan>9</ObjectSizeLessThan>, '', 1",
        "'', <NewerNoncurrentVersions>1</NewerNoncurrentVersions>, 1"
    })
    void acceptsVersioningOnlyIfAllOldVersionsExpire(String filter, String retained, int warnings) {
        server.script.add(response(200, "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"));
        server.script.add(response(
                200,
                "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter>" + filter + "</Filter>"
                        + "<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays>" + retained
                        + "</NoncurrentVersionExpiration></Rule></LifecycleConfiguration>"));

        assertThat(store.warnings()).hasSize(warnings);
    }

    @ParameterizedTest
    @CsvSource({
        "'', <Action><Delete/></Action><Condition><Age>30</Age></Condition>, does not understand",
        "On, <AbortIncompleteMultipartUpload/>, does not understand",
        "Enabled, <Purge/>, does not understand",
        "Enabled, <Expiration><CreatedBeforeDate>2030-01-01</CreatedBeforeDate></Expiration>, does not understand",
        "Enabled, <Transition><StorageClass>COLD</StorageClass></Transition>, does not understand",
        "Enabled, <Transition><Days>30</Days></Transition>, does not understand",
        "Enabled, <Transition><StorageClass>GLACIER</StorageClass></Transition>, deletes or archives",
        "Enabled, <Transition><StorageClass>DEEP_ARCHIVE</StorageClass></Transition>, deletes or archives",
        "Enabled, <Transition><StorageClass>STANDARD_IA</StorageClass></Transition>, ''",
        "Enabled, <Transition><StorageClass>GLACIER_IR</StorageClass></Transition>, ''",
        "Enabled, <Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>, ''",
        "Enabled, <AbortIncompleteMultipartUpload/>, ''",
        "Enabled, <Prefix>logs/</Prefix><Purge/>, ''",
        "Disabled, <Expiration><Days>30</Days></Expiration>, ''"
    })
    void warnsOfALifecycleRuleUnlessItIsKnownToBeHarmless(String status, String content, String warning) {
        server.script.add(response(200, "<VersioningConfiguration/>"));
        server.script.add(response(
                200,
                "<LifecycleConfiguration><Rule>" + (status.isEmpty() ? "" : "<Status>" + status + "</Status>") + content
                        + "</Rule></LifecycleConfiguration>"));

        assertThat(store.warnings()).hasSize(warning.isEmpty() ? 0 : 1).allMatch(one -> one.contains(warning));
    }

    private void scriptVersionsThatExpire(HttpHandler lock) {
        server.script.add(response(200, "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"));
        server.script.add(response(
                200,
                "<LifecycleConfiguration><Rule><Status>Enabled</Status><NoncurrentVersionExpiration><NoncurrentDays>30"
                        + "</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>"));
        server.script.add(lock);
    }

    @Test
    void reportsWhatKeepsDeletedObjects() {
        HttpHandler locked = response(
                200,
                "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
                        + "<Mode>COMPLIANCE</Mode><Years>7</Years></DefaultRetention></Rule></ObjectLockConfiguration>");
        scriptVersionsThatExpire(locked);
        assertThat(store.warnings()).singleElement().asString().contains("Object Lock of 7 year");
        scriptVersionsThatExpire(locked);
        assertThat(store.deletedObjects()).isEqualTo(new DeletedObjects(Duration.ofDays(7 * 366), List.of()));

        scriptVersionsThatExpire(error(403, "AccessDenied"));
        assertThat(store.warnings()).singleElement().asString().contains("s3:GetBucketObjectLockConfiguration");
        scriptVersionsThatExpire(error(403, "AccessDenied"));
        assertThat(store.deletedObjects().keptBy()).singleElement().asString().contains("Cannot check the Object Lock");

        scriptVersionsThatExpire(error(404, "ObjectLockConfigurationNotFoundError"));
        assertThat(store.deletedObjects()).isEqualTo(new DeletedObjects(Duration.ofDays(30), List.of()));

        server.script.add(response(200, "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"));
        assertThat(store.deletedObjects().keptBy()).singleElement().asString().contains("versioning");
        assertThat(store.deletedObjects()).isEqualTo(DeletedObjects.NOT_KEPT);
    }

    @ParameterizedTest
    @CsvSource({"400, ExpiredToken", "400, RequestTimeout", "404, NoSuchBucket"})
    void doesNotTakeAFailedRequestForAnAbsentSetting(int status, String code) {
        server.script.addAll(Collections.nCopies(20, error(status, code)));

        assertThat(store.warnings()).first().asString().contains("Cannot check the versioning", code);
        assertThat(store.deletedObjects().keptBy()).first().asString().contains("Cannot check the versioning", code);
    }

    @Test
    void aBucketWithoutLifecycleRulesNeedsNoWarning() {
        server.script.add(response(200, "<VersioningConfiguration/>"));
        server.script.add(error(404, "NoSuchLifecycleConfiguration"));

        assertThat(store.warnings()).isEmpty();
    }

    @Test
    void warnsOfSettingsThatItMayNotRead() {
        server.script.addAll(Collections.nCopies(2, error(403, "AccessDenied")));

        assertThat(store.warnings())
                .satisfiesExactly(
                        first -> assertThat(first).contains("s3:GetBucketVersioning"),
                        second -> assertThat(second).contains("s3:GetLifecycleConfiguration"));
    }

    @ParameterizedTest
    @CsvSource({"GLACIER, true", "DEEP_ARCHIVE, true", "GLACIER_IR, false", "COLDLINE, false"})
    void listsWhetherAnObjectIsArchived(String storageClass, boolean archived) {
        server.script.add(response(
                200,
                "<ListBucketResult><Contents><Key>some/prefix/a/b</Key><Size>1</Size><StorageClass>" + storageClass
                        + "</StorageClass></Contents><IsTruncated>false</IsTruncated></ListBucketResult>"));

        assertThat(store.page("a", "")).containsExactly(new ObjectStore.Entry("a/b", 1, archived));
    }

    @Test
    void repeatsARequestWhoseConnectionWasClosedWithoutAResponse() {
        store.put("a/b", text("x"));
        server.script.add(exchange -> {
            throw new IOException("closes the connection");
        });

        assertThat(store.get("a/b", 0, 1)).asString(UTF_8).isEqualTo("x");
    }

    @Test
    void usesTheProxyOfTheJvm() throws IOException {
        ProxySelector before = ProxySelector.getDefault();
        try (MockS3 proxy = new MockS3()) {
            int port = URI.create(proxy.endpoint()).getPort();
            ProxySelector.setDefault(ProxySelector.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));
            try (ObjectStore proxied = open("s3://backups", "keys", KEYS)) {
                proxied.put("a/b", text("x"));
            }
            assertThat(proxy.objects).containsOnlyKeys("a/b");
        } finally {
            ProxySelector.setDefault(before);
        }
    }

    private static String rule(String prefix) {
        return "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>" + prefix
                + "</Prefix></Filter><Expiration><Days>30</Days></Expiration></Rule></LifecycleConfiguration>";
    }

    @Test
    void namesTheVariableThatIsNotSet() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> open("s3://backups", "keys", Map.of("AWS_ACCESS_KEY_ID", "testkey")))
                .withMessageContaining("AWS_SECRET_ACCESS_KEY is not set");
    }

    @Test
    void exchangesAWebIdentityToken(@TempDir Path directory) throws IOException {
        Path token = Files.writeString(directory.resolve("token"), "the-token");
        AtomicReference<String> asked = new AtomicReference<>("");
        server.script.add(error(403, "AccessDenied"));
        server.script.add(exchange -> {
            asked.set(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            response(200, """
                    <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                    <AccessKeyId>temporary</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
                    <SessionToken>session</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
                    </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
                    """).handle(exchange);
        });
        Map<String, String> environment = Map.of(
                "AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/test",
                "AWS_WEB_IDENTITY_TOKEN_FILE", token.toString(),
                "AWS_ENDPOINT_URL_STS", server.endpoint());
        try (ObjectStore federated = open("s3://backups", "web-identity", environment)) {
            assertFails(Kind.DENIED, "web-identity", () -> federated.put("a/b", text("x")));
            federated.put("a/b", text("x"));
        }
        assertThat(asked.get()).contains("WebIdentityToken=the-token");
        assertThat(server.lastHeaders.getFirst("Authorization")).contains("Credential=temporary/");
    }
}
