package io.millrace.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCall;
import io.millrace.internal.v1.OnBehalf;
import io.millrace.testing.FullStage;
import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.AlterUserRequest;
import io.millrace.v1.CreateTokenRequest;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.CreateUserRequest;
import io.millrace.v1.DescribeTopicRequest;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.ListTokensRequest;
import io.millrace.v1.ListTopicsRequest;
import io.millrace.v1.LoginRequest;
import io.millrace.v1.LogoutRequest;
import io.millrace.v1.ProducePart;
import io.millrace.v1.ProduceRequest;
import io.millrace.v1.ProduceResponse;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.RevokeTokenRequest;
import io.millrace.v1.TopicDescription;
import io.millrace.v1.WhoAmIRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users, tokens and logins of a broker that requires them. */
@FullStage
final class LoginTest {
    private static final String PASSWORD = "correct horse battery";

    @TempDir
    static Path directory;

    private static SecuredBroker secured;

    @BeforeAll
    static void start() throws Exception {
        secured = new SecuredBroker(directory, "audit.file=audit.log");
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    private static ErrorCode refusal(ThrowingCallable call) {
        StatusRuntimeException failure = assertThatExceptionOfType(StatusRuntimeException.class)
                .isThrownBy(call)
                .actual();
        return TestBroker.detail(failure).getCode();
    }

    private static String login(String user, String password) {
        return io.millrace.v1.AccessServiceGrpc.newBlockingStub(secured.channel)
                .login(LoginRequest.newBuilder()
                        .setUser(user)
                        .setPassword(password)
                        .build())
                .getToken();
    }

    private static void create(String name) throws Exception {
        var _ = secured.access(secured.adminToken())
                .createUser(CreateUserRequest.newBuilder()
                        .setName(name)
                        .setPassword(PASSWORD)
                        .build());
    }

    @Test
    void onlyTheOwnerOfTheDataReadsTheFirstToken() throws Exception {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve("admin.token"))))
                .isEqualTo("rw-------");
        assertThat(secured.access(secured.adminToken())
                        .whoAmI(WhoAmIRequest.getDefaultInstance())
                        .getAdministrator())
                .isTrue();
    }

    @Test
    void aLoginLastsUntilItsEnd() throws Exception {
        create("ann");
        String token = login("ann", PASSWORD);
        assertThat(secured.access(token)
                        .whoAmI(WhoAmIRequest.getDefaultInstance())
                        .getUser())
                .isEqualTo("ann");
        var _ = secured.access(token).logout(LogoutRequest.getDefaultInstance());
        assertThat(refusal(() -> secured.access(token).whoAmI(WhoAmIRequest.getDefaultInstance())))
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    /** The command line sends the token that it has. */
    @Test
    void anExpiredTokenDoesNotPreventTheNextLogin() throws Exception {
        create("eva");
        String token = login("eva", PASSWORD);
        var _ = secured.access(token).logout(LogoutRequest.getDefaultInstance());
        assertThat(secured.access(token)
                        .login(LoginRequest.newBuilder()
                                .setUser("eva")
                                .setPassword(PASSWORD)
                                .build())
                        .getToken())
                .startsWith("mlr_");
    }

    @Test
    void aWrongPasswordLooksLikeAnUnknownUser() throws Exception {
        create("bob");
        assertThat(refusal(() -> login("bob", "wrong"))).isEqualTo(ErrorCode.UNAUTHENTICATED);
        assertThat(refusal(() -> login("nobody", "wrong"))).isEqualTo(ErrorCode.UNAUTHENTICATED);
        assertThat(refusal(() -> login("bob", ""))).isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void aNewPasswordEndsLogins() throws Exception {
        create("cat");
        String token = login("cat", PASSWORD);
        var _ = secured.access(token)
                .alterUser(AlterUserRequest.newBuilder()
                        .setName("cat")
                        .setCurrentPassword(PASSWORD)
                        .setPassword("another long password")
                        .build());
        assertThat(refusal(() -> secured.access(token).whoAmI(WhoAmIRequest.getDefaultInstance())))
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
        assertThat(refusal(() -> login("cat", PASSWORD))).isEqualTo(ErrorCode.UNAUTHENTICATED);
        assertThat(login("cat", "another long password")).startsWith("mlr_");
    }

    /** After five wrong passwords the check waits for a second. In either order the old password gives no access. */
    @Test
    void aLoginThatWaitsDoesNotOutliveItsPassword() throws Exception {
        create("kim");
        for (int i = 0; i < 5; i++) {
            assertThat(refusal(() -> login("kim", "wrong"))).isEqualTo(ErrorCode.UNAUTHENTICATED);
        }
        CompletableFuture<String> waiting = CompletableFuture.supplyAsync(() -> login("kim", PASSWORD));
        var _ = secured.access(secured.adminToken())
                .alterUser(AlterUserRequest.newBuilder()
                        .setName("kim")
                        .setPassword("another long password")
                        .build());
        assertThat(waiting.thenApply(token -> secured.access(token).whoAmI(WhoAmIRequest.getDefaultInstance())))
                .failsWithin(Duration.ofSeconds(20))
                .withThrowableOfType(ExecutionException.class)
                .withMessageContaining("UNAUTHENTICATED");
    }

    private static void assertRefusalAudited(String user) throws Exception {
        assertThat(Files.readAllLines(directory.resolve("audit.log")))
                .anyMatch(line -> line.contains(
                        "\"action\":\"LOGIN\",\"resource\":\"user/" + user + "\",\"outcome\":\"refused\""));
    }

    @Test
    void refusedTokensAreInTheAuditLog() throws Exception {
        String right = secured.user("lea");
        String wrong = right.substring(0, right.length() - 16) + "0".repeat(16);
        assertThat(secured.http("/metrics", wrong, null)).isEqualTo(401);
        assertRefusalAudited("lea");

        create("max");
        String brief = secured.access(secured.adminToken())
                .createToken(CreateTokenRequest.newBuilder()
                        .setUser("max")
                        .setLifetimeMillis(1)
                        .build())
                .getText();
        await().atMost(Duration.ofSeconds(10))
                .untilAsserted(() -> assertThat(
                                refusal(() -> secured.access(brief).whoAmI(WhoAmIRequest.getDefaultInstance())))
                        .isEqualTo(ErrorCode.UNAUTHENTICATED));
        assertRefusalAudited("max");
        assertThat(directory.resolve("audit.log")).content().doesNotContain(wrong, brief);
    }

    @Test
    void aMissingRightLooksAlikeInJsonForWhatExistsAndWhatDoesNot() throws Exception {
        var _ = SecuredBroker.with(secured.adminToken(), AdminServiceGrpc.newBlockingStub(secured.channel))
                .createTopic(CreateTopicRequest.newBuilder().setName("hidden").build());
        String bearer = "Bearer " + secured.user("ned");
        String path = "/api/millrace.v1.AdminService/DescribeTopic";
        var hidden = secured.send(path, "{\"name\":\"hidden\"}", "Authorization", bearer);
        var absent = secured.send(path, "{\"name\":\"absent\"}", "Authorization", bearer);
        assertThat(hidden.statusCode()).isEqualTo(403).isEqualTo(absent.statusCode());
        assertThat(hidden.body()).contains("NOT_AUTHORIZED");
        assertThat(withoutRequestId(hidden.body()))
                .isEqualTo(withoutRequestId(absent.body()).replace("absent", "hidden"));
    }

    private static String withoutRequestId(String json) {
        return json.replaceAll("\"requestId\":\"[^\"]*\"", "");
    }

    @Test
    void aUserRevokesItsOwnToken() throws Exception {
        String token = secured.user("dan");
        String id = secured.access(token)
                .listTokens(ListTokensRequest.getDefaultInstance())
                .getTokens(0)
                .getId();
        var _ = secured.access(token)
                .revokeToken(RevokeTokenRequest.newBuilder().setId(id).build());
        assertThat(refusal(() -> secured.access(token).listTokens(ListTokensRequest.getDefaultInstance())))
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
        assertRefusalAudited(""); // the user of a revoked token is not known
    }

    @Test
    void aRevokedTokenEndsItsStreams() throws Exception {
        String token = secured.user("hal");
        var stub = FetchServiceGrpc.newStub(secured.channel).withCallCredentials(SecuredBroker.bearer(token));
        try (TestCall<FetchRequest, FetchResponse> call = new TestCall<>(stub::fetch)) {
            var _ = call.send(FetchRequest.getDefaultInstance());
            String id = secured.access(token)
                    .listTokens(ListTokensRequest.getDefaultInstance())
                    .getTokens(0)
                    .getId();
            var _ = secured.access(secured.adminToken())
                    .revokeToken(RevokeTokenRequest.newBuilder().setId(id).build());
            assertThat(call.failure()).isNotNull();
        }
    }

    /** Producers name a topic by its id, and would look for a topic that is unknown. */
    @Test
    void aUserWhoSeesATopicIsToldWhichRightIsMissing() throws Exception {
        ByteString id = SecuredBroker.with(secured.adminToken(), AdminServiceGrpc.newBlockingStub(secured.channel))
                .createTopic(CreateTopicRequest.newBuilder().setName("seen").build())
                .getTopic()
                .getId();
        String token = secured.user("ivy");
        assertThat(produce(token, id)).isEqualTo(ErrorCode.UNKNOWN_TOPIC);
        secured.allow("ivy", AccessOperation.ACCESS_READ, AccessResourceKind.ACCESS_TOPIC, "seen");
        assertThat(produce(token, id)).isEqualTo(ErrorCode.NOT_AUTHORIZED);
    }

    private static ErrorCode produce(String token, ByteString topic) {
        var stub = ProduceServiceGrpc.newStub(secured.channel).withCallCredentials(SecuredBroker.bearer(token));
        try (TestCall<ProduceRequest, ProduceResponse> call = new TestCall<>(stub::produce)) {
            return call.send(ProduceRequest.newBuilder()
                            .addParts(ProducePart.newBuilder().setTopicId(topic))
                            .build())
                    .getResults(0)
                    .getError()
                    .getCode();
        }
    }

    @Test
    void metricsAndTheConsoleTakeTokens() throws Exception {
        String token = secured.user("gil");
        String listTopics = "/api/millrace.v1.AdminService/ListTopics";
        assertThat(secured.http("/metrics", token, null)).isEqualTo(401);
        secured.allow("gil", AccessOperation.ACCESS_MONITOR, AccessResourceKind.ACCESS_CLUSTER, "");
        assertThat(secured.http("/metrics", token, null)).isEqualTo(200);
        assertThat(secured.http(listTopics, token, "{}")).isEqualTo(200);
        assertThat(secured.http(listTopics, "mlr_0", "{}")).isEqualTo(401);
    }

    /** Only brokers make calls for others, and their certificates show it. */
    @Test
    void aClientCannotCallForAnotherUser() throws Exception {
        assertThat(refusalOnBehalfOf("zoe", secured.access(secured.adminToken())))
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
        assertRefusalAudited("zoe");
    }

    @Test
    void theClientOfABrokerThatHasNotJoinedYetMayRetry() throws Exception {
        var joining = secured.channel(secured.certificates.broker("localhost"));
        try {
            assertThat(refusalOnBehalfOf("yan", AccessServiceGrpc.newBlockingStub(joining)))
                    .isEqualTo(ErrorCode.SHARD_UNAVAILABLE);
            assertRefusalAudited("yan");
        } finally {
            joining.shutdownNow();
        }
    }

    private static ErrorCode refusalOnBehalfOf(String user, AccessServiceGrpc.AccessServiceBlockingStub stub) {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("millrace-on-behalf-bin", Metadata.BINARY_BYTE_MARSHALLER),
                OnBehalf.newBuilder().setUser(user).build().toByteArray());
        return refusal(() -> stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .whoAmI(WhoAmIRequest.getDefaultInstance()));
    }

    @Test
    void rulesDecideWhatAUserSees() throws Exception {
        var admin = SecuredBroker.with(secured.adminToken(), AdminServiceGrpc.newBlockingStub(secured.channel));
        for (String name : new String[] {"orders", "payments"}) {
            var _ = admin.createTopic(
                    CreateTopicRequest.newBuilder().setName(name).build());
        }
        var fay = SecuredBroker.with(secured.user("fay"), AdminServiceGrpc.newBlockingStub(secured.channel));
        secured.allow("fay", AccessOperation.ACCESS_READ, AccessResourceKind.ACCESS_TOPIC, "orders");
        assertThat(fay.listTopics(ListTopicsRequest.getDefaultInstance()).getTopicsList())
                .extracting(TopicDescription::getName)
                .containsExactly("orders");
        assertThat(refusal(() -> fay.describeTopic(
                        DescribeTopicRequest.newBuilder().setName("payments").build())))
                .isEqualTo(ErrorCode.NOT_AUTHORIZED);
    }
}
