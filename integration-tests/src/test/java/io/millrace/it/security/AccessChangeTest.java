package io.millrace.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.protobuf.util.JsonFormat;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import io.millrace.v1.AccessRule;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.AccessServiceGrpc.AccessServiceBlockingStub;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.AlterUserRequest;
import io.millrace.v1.ChangeRulesRequest;
import io.millrace.v1.CreateTokenRequest;
import io.millrace.v1.CreateTokenResponse;
import io.millrace.v1.CreateUserRequest;
import io.millrace.v1.DeleteTopicRequest;
import io.millrace.v1.DeleteUserRequest;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ExplainAccessRequest;
import io.millrace.v1.LoginMethod;
import io.millrace.v1.LoginRequest;
import io.millrace.v1.LogoutRequest;
import io.millrace.v1.RevokeTokenRequest;
import io.millrace.v1.WhoAmIRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes of users, tokens and rules give no more access than they should, and the audit log shows them. */
@FullStage
final class AccessChangeTest {
    private static final String PASSWORD = "correct horse battery";
    private static final String API = "/api/millrace.v1.AccessService/";

    @TempDir
    static Path directory;

    private static SecuredBroker secured;

    @BeforeAll
    static void start() throws Exception {
        secured = new SecuredBroker(directory, "audit.file=audit.log", "tls.client-authorities=tls/ca.pem");
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    private static AccessServiceBlockingStub admin() throws Exception {
        return secured.access(secured.adminToken());
    }

    private static ErrorCode refusal(ThrowingCallable call) {
        return TestBroker.detail(assertThatExceptionOfType(StatusRuntimeException.class)
                        .isThrownBy(call)
                        .actual())
                .getCode();
    }

    private static String who(String token) {
        return secured.access(token).whoAmI(WhoAmIRequest.getDefaultInstance()).getUser();
    }

    private static String login(String user) {
        return AccessServiceGrpc.newBlockingStub(secured.channel)
                .login(LoginRequest.newBuilder()
                        .setUser(user)
                        .setPassword(PASSWORD)
                        .build())
                .getToken();
    }

    /** Creates a user with a password, and returns a session. */
    private static String session(String user) throws Exception {
        var _ = admin().createUser(CreateUserRequest.newBuilder()
                .setName(user)
                .setPassword(PASSWORD)
                .build());
        return login(user);
    }

    private static List<String> audited(String part) throws Exception {
        return Files.readAllLines(directory.resolve("audit.log")).stream()
                .filter(line -> line.contains(part))
                .toList();
    }

    @Test
    void aTokenEndsWithTheTokenThatCreatedIt() throws Exception {
        var _ = secured.user("ci");
        CreateTokenResponse parent = admin().createToken(CreateTokenRequest.newBuilder()
                .setUser("ci")
                .setLifetimeMillis(Duration.ofHours(1).toMillis())
                .build());
        CreateTokenResponse child =
                secured.access(parent.getText()).createToken(CreateTokenRequest.getDefaultInstance());
        assertThat(child.getToken().getExpiresMillis())
                .isEqualTo(parent.getToken().getExpiresMillis());

        assertThat(audited("id=" + child.getToken().getId()))
                .singleElement()
                .asString()
                .contains("ends-with=" + parent.getToken().getId());

        CreateTokenResponse.Builder grandchild = CreateTokenResponse.newBuilder();
        JsonFormat.parser()
                .merge(
                        secured.send(API + "CreateToken", "{}", "Authorization", "Bearer " + child.getText())
                                .body(),
                        grandchild);
        assertThat(who(grandchild.getText())).isEqualTo("ci");

        var _ = admin().revokeToken(RevokeTokenRequest.newBuilder()
                .setId(parent.getToken().getId())
                .build());
        assertThat(refusal(() -> who(child.getText()))).isEqualTo(ErrorCode.UNAUTHENTICATED);
        assertThat(refusal(() -> who(grandchild.getText()))).isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void theCurrentPasswordGivesAnIndependentToken() throws Exception {
        AccessServiceBlockingStub ann = secured.access(session("ann"));
        assertThat(refusal(() -> ann.createToken(CreateTokenRequest.newBuilder()
                        .setCurrentPassword("wrong")
                        .build())))
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
        CreateTokenResponse token = ann.createToken(
                CreateTokenRequest.newBuilder().setCurrentPassword(PASSWORD).build());
        var _ = ann.logout(LogoutRequest.getDefaultInstance());
        assertThat(who(token.getText())).isEqualTo("ann");
        assertThat(token.getToken().getExpiresMillis() - token.getToken().getCreatedMillis())
                .isEqualTo(Duration.ofDays(90).toMillis());
    }

    @Test
    void aLogoutOverHttpEndsTheToken() throws Exception {
        String token = session("hal");
        assertThat(secured.http(API + "Logout", token, "{}")).isEqualTo(200);
        assertThat(refusal(() -> who(token))).isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void aTokenAloneSetsNoPassword() throws Exception {
        AlterUserRequest.Builder change = AlterUserRequest.newBuilder().setPassword("another long password");
        AccessServiceBlockingStub bob = secured.access(session("bob"));
        assertThat(refusal(() -> bob.alterUser(change.setName("bob").build()))).isEqualTo(ErrorCode.NOT_AUTHORIZED);
        AccessServiceBlockingStub job = secured.access(secured.user("job"));
        assertThat(refusal(() -> job.alterUser(change.setName("job").build()))).isEqualTo(ErrorCode.NOT_AUTHORIZED);
        assertThat(refusal(
                        () -> job.alterUser(change.setCurrentPassword(PASSWORD).build())))
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void aDisabledUserHasNoLoginUntilItIsEnabled() throws Exception {
        String token = session("dan");
        AlterUserRequest.Builder change = AlterUserRequest.newBuilder().setName("dan");
        assertThat(admin().alterUser(change.setDisabled(true).build()).getUser().getDisabled())
                .isTrue();
        assertThat(refusal(() -> who(token))).isEqualTo(ErrorCode.UNAUTHENTICATED);
        assertThat(refusal(() -> login("dan"))).isEqualTo(ErrorCode.UNAUTHENTICATED);
        var _ = admin().alterUser(change.setDisabled(false).build());
        assertThat(who(token)).isEqualTo("dan");
    }

    @Test
    void aRevokedCertificateStaysRevokedWhenItsUserIsCreatedAgain() throws Exception {
        CreateUserRequest user = CreateUserRequest.newBuilder()
                .setName("app")
                .setMethod(LoginMethod.CERTIFICATE)
                .build();
        ManagedChannel channel = secured.channel(secured.certificates.user("app", Instant.now()));
        try {
            AccessServiceBlockingStub app = AccessServiceGrpc.newBlockingStub(channel);
            var _ = admin().createUser(user);
            assertThat(app.whoAmI(WhoAmIRequest.getDefaultInstance()).getUser()).isEqualTo("app");
            assertThat(audited("\"user\":\"app\"")).singleElement().asString().contains("LOGIN", "certificate");
            var _ = admin().alterUser(AlterUserRequest.newBuilder()
                    .setName("app")
                    .setCertificatesSinceMillis(Instant.now().toEpochMilli())
                    .build());
            var _ = admin().deleteUser(
                            DeleteUserRequest.newBuilder().setName("app").build());
            var _ = admin().createUser(user);
            assertThat(refusal(() -> app.whoAmI(WhoAmIRequest.getDefaultInstance())))
                    .isEqualTo(ErrorCode.UNAUTHENTICATED);
        } finally {
            channel.shutdownNow();
        }
    }

    private static void deny(String subject, String group, String address) throws Exception {
        var _ = admin().changeRules(ChangeRulesRequest.newBuilder()
                .addAdd(AccessRule.newBuilder()
                        .setDeny(true)
                        .setSubject(subject)
                        .setAddress(address)
                        .setOperation(AccessOperation.ACCESS_READ)
                        .setKind(AccessResourceKind.ACCESS_GROUP)
                        .setName(group))
                .build());
    }

    @ParameterizedTest
    @ValueSource(strings = {"celery@host.pidbox", "Shop.Orders:Placed", "/billing/eu", "Büro Süd"})
    void rulesNameAnyGroupAndRoleAndAreInTheAuditLog(String name) throws Exception {
        deny("role:" + name, name, "");
        assertThat(audited("add rule: deny role:" + name + " READ on group " + name))
                .singleElement()
                .asString()
                .contains("\"outcome\":\"allowed\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"payments ", "*-eu", "orders, payments"})
    void aRuleThatWouldMatchNothingIsRefused(String name) {
        assertThat(refusal(() -> deny("user:eve", name, ""))).isEqualTo(ErrorCode.INVALID_REQUEST);
        assertThat(refusal(() -> deny("user:" + name, "g", ""))).isEqualTo(ErrorCode.INVALID_REQUEST);
    }

    @Test
    void aRoleThatWouldEscapeItsRulesIsRefused() {
        CreateUserRequest user = CreateUserRequest.newBuilder()
                .setName("temp")
                .addRoles("contractors ")
                .build();
        assertThat(refusal(() -> admin().createUser(user))).isEqualTo(ErrorCode.INVALID_REQUEST);
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.01", "10.0.0.300", "beef", "10.0.0", "1::2::3"})
    void theAddressOfARuleIsAnIpAddress(String address) throws Exception {
        assertThat(refusal(() -> deny("user:eve", "g", address))).isEqualTo(ErrorCode.INVALID_REQUEST);
        assertThat(audited("from " + address + "\""))
                .singleElement()
                .asString()
                .contains("\"outcome\":\"failed\"", "\"error\":\"INVALID_REQUEST\"");
    }

    @Test
    void theAuditLogShowsWhoBecameAnAdministratorButNoPassword() throws Exception {
        var _ = session("kim");
        var _ = admin().alterUser(AlterUserRequest.newBuilder()
                .setName("kim")
                .setAdministrator(true)
                .setPassword("the secret of kim")
                .build());
        assertThat(audited("user/kim")).last().asString().contains("\"detail\":\"password, administrator=true\"");
        assertThat(audited("the secret of kim")).isEmpty();
    }

    @Test
    void theAuditLogShowsThatADeletionFailed() throws Exception {
        var topics = SecuredBroker.with(secured.adminToken(), AdminServiceGrpc.newBlockingStub(secured.channel));
        assertThat(refusal(() -> topics.deleteTopic(
                        DeleteTopicRequest.newBuilder().setName("absent").build())))
                .isEqualTo(ErrorCode.UNKNOWN_TOPIC);
        assertThat(audited("topic/absent")).singleElement().asString().contains("failed", "UNKNOWN_TOPIC");
    }

    @Test
    void aTokenThatComesWithEachCallIsAuditedOnceAnHour() throws Exception {
        String token = secured.user("lea");
        for (int i = 0; i < 5; i++) {
            assertThat(who(token)).isEqualTo("lea");
        }
        assertThat(audited("\"user\":\"lea\"")).hasSizeBetween(1, 2).allMatch(line -> line.contains("LOGIN"));
    }

    @Test
    void theManagerOfANamespaceDoesNotLearnWhichUsersExist() throws Exception {
        AccessServiceBlockingStub manager = secured.access(secured.user("max"));
        secured.allow("max", AccessOperation.ACCESS_ALL, AccessResourceKind.ACCESS_NAMESPACE, "default");
        var _ = secured.user("ned");
        ExplainAccessRequest.Builder question = ExplainAccessRequest.newBuilder()
                .setOperation(AccessOperation.ACCESS_READ)
                .setKind(AccessResourceKind.ACCESS_TOPIC)
                .setName("t");
        assertThat(manager.explainAccess(question.setUser("ned").build()))
                .isEqualTo(manager.explainAccess(question.setUser("nobody").build()));
        assertThat(refusal(() -> admin().explainAccess(question.build()))).isEqualTo(ErrorCode.INVALID_REQUEST);
    }
}
