package io.millrace.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestCall;
import io.millrace.testing.FullStage;
import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import io.millrace.v1.AccessRule;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.ChangeRulesRequest;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.ListTopicsRequest;
import io.millrace.v1.TopicDescription;
import io.millrace.v1.WhoAmIRequest;
import io.millrace.v1.WhoAmIResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users of an identity provider, whose tokens (JWT) are logins. */
@FullStage
final class IdentityLoginTest {
    @TempDir
    static Path directory;

    private static SecuredBroker secured;
    private static RSAKey key;

    @BeforeAll
    static void start() throws Exception {
        key = new RSAKeyGenerator(2048).keyID("1").generate();
        Path keys = directory.resolve("keys.json");
        Files.writeString(keys, new JWKSet(key).toString());
        secured = new SecuredBroker(
                directory.resolve("data"),
                "oidc.issuer=https://idp.example",
                "oidc.audience=millrace",
                "oidc.keys=" + keys,
                "oidc.admin-role=ops");
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    private static String token(String user, Duration lifetime, String... roles) throws Exception {
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.RS256).keyID("1").build(),
                new JWTClaimsSet.Builder()
                        .issuer("https://idp.example")
                        .audience("millrace")
                        .subject(user)
                        .claim("groups", List.of(roles))
                        .expirationTime(Date.from(Instant.now().plus(lifetime)))
                        .build());
        token.sign(new RSASSASigner(key));
        return token.serialize();
    }

    private static WhoAmIResponse who(String token) {
        return secured.access(token).whoAmI(WhoAmIRequest.getDefaultInstance());
    }

    @Test
    void theTokenNamesUserAndRoles() throws Exception {
        WhoAmIResponse eve = who(token("eve", Duration.ofMinutes(5), "billing"));
        assertThat(eve.getUser()).isEqualTo("eve");
        assertThat(eve.getRolesList()).containsExactly("billing");
        assertThat(eve.getAdministrator()).isFalse();
        assertThat(who(token("root", Duration.ofMinutes(5), "ops")).getAdministrator())
                .isTrue();
    }

    @Test
    void rulesForRolesApply() throws Exception {
        var _ = SecuredBroker.with(secured.adminToken(), AdminServiceGrpc.newBlockingStub(secured.channel))
                .createTopic(CreateTopicRequest.newBuilder().setName("orders").build());
        var _ = secured.access(secured.adminToken())
                .changeRules(ChangeRulesRequest.newBuilder()
                        .addAdd(AccessRule.newBuilder()
                                .setSubject("role:sales")
                                .setOperation(AccessOperation.ACCESS_READ)
                                .setKind(AccessResourceKind.ACCESS_TOPIC)
                                .setName("orders"))
                        .build());
        assertThat(topics(token("sue", Duration.ofMinutes(5), "sales"))).containsExactly("orders");
        assertThat(topics(token("tom", Duration.ofMinutes(5), "other"))).isEmpty();
    }

    private static List<String> topics(String token) {
        return SecuredBroker.with(token, AdminServiceGrpc.newBlockingStub(secured.channel))
                .listTopics(ListTopicsRequest.getDefaultInstance())
                .getTopicsList()
                .stream()
                .map(TopicDescription::getName)
                .toList();
    }

    @Test
    void nobodyBorrowsTheNameOfAUserWithAPassword() throws Exception {
        assertThat(secured.user("ann")).isNotEmpty();
        String borrowed = token("ann", Duration.ofMinutes(5), "ops");
        assertThatExceptionOfType(StatusRuntimeException.class)
                .isThrownBy(() -> who(borrowed))
                .satisfies(refusal -> assertThat(refusal.getStatus().getCode()).isEqualTo(Status.Code.UNAUTHENTICATED));
    }

    @Test
    void aStreamEndsWithItsToken() throws Exception {
        Instant end = Instant.now().plusSeconds(5);
        String token = token("kim", Duration.ofSeconds(5));
        try (TestCall<FetchRequest, FetchResponse> stream = new TestCall<>(
                FetchServiceGrpc.newStub(secured.channel).withCallCredentials(SecuredBroker.bearer(token))::fetch)) {
            var _ = stream.send(FetchRequest.getDefaultInstance());
            assertThat(stream.failure()).isNotNull();
            System.out.println("identity provider: a stream ended "
                    + Duration.between(end, Instant.now()).toMillis() + " ms after its token");
            assertThat(Instant.now()).isAfter(end.minusSeconds(1)); // a token has whole seconds
        }
    }

    @Test
    void aRenewalWithOtherRolesEndsTheStream() throws Exception {
        Duration lifetime = Duration.ofHours(1);
        var fetches = LoginRenewalTest.of("1", FetchServiceGrpc.newStub(secured.channel))
                .withCallCredentials(SecuredBroker.bearer(token("lea", lifetime, "sales")));
        try (TestCall<FetchRequest, FetchResponse> stream = new TestCall<>(fetches::fetch)) {
            var _ = stream.send(FetchRequest.getDefaultInstance());

            renew(token("lea", lifetime, "sales"));
            assertThat(stream.send(FetchRequest.getDefaultInstance())).isNotNull();

            renew(token("lea", lifetime));
            assertThat(stream.failure()).isNotNull();
        }
    }

    private static void renew(String token) {
        var _ = LoginRenewalTest.of("1", secured.access(token)).whoAmI(WhoAmIRequest.getDefaultInstance());
    }
}
