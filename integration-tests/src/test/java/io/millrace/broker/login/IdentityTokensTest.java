package io.millrace.broker.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.fixture.TestCertificates;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.tls.Identity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IdentityTokensTest {
    private static final Instant NOW = Instant.parse("2026-01-31T08:00:00Z");
    private static final RSAKey RSA = rsa("rsa");
    private static final ECKey EC = ec();

    @TempDir
    private Path directory;

    private Instant time = NOW;
    private Path file = Path.of("");

    private static RSAKey rsa(String id) {
        try {
            return new RSAKeyGenerator(2048).keyID(id).generate();
        } catch (com.nimbusds.jose.JOSEException e) {
            throw new AssertionError(e);
        }
    }

    private static ECKey ec() {
        try {
            return new ECKeyGenerator(Curve.P_256).keyID("ec").generate();
        } catch (com.nimbusds.jose.JOSEException e) {
            throw new AssertionError(e);
        }
    }

    @BeforeEach
    void publish() throws IOException {
        file = directory.resolve("keys.json");
        Files.writeString(file, new JWKSet(List.of(RSA, EC)).toString()); // public parts only
    }

    private IdentityTokens tokens(URI keys) {
        return new IdentityTokens(
                new BrokerConfig.Oidc("https://idp.example", "millrace", keys, null, "sub", "groups", "ops"),
                () -> time);
    }

    private static JWTClaimsSet.Builder claims() {
        return new JWTClaimsSet.Builder()
                .issuer("https://idp.example")
                .audience(List.of("other", "millrace"))
                .subject("ann")
                .claim("groups", List.of("billing"))
                .expirationTime(Date.from(NOW.plusSeconds(60)));
    }

    private static String signed(JWTClaimsSet.Builder claims, JWSAlgorithm algorithm, String key, JWSSigner signer)
            throws Exception {
        SignedJWT token =
                new SignedJWT(new JWSHeader.Builder(algorithm).keyID(key).build(), claims.build());
        token.sign(signer);
        return token.serialize();
    }

    private static String signed(JWTClaimsSet.Builder claims) throws Exception {
        return signed(claims, JWSAlgorithm.RS256, "rsa", new RSASSASigner(RSA));
    }

    private IdentityTokens.@Nullable Identity check(JWTClaimsSet.Builder claims) throws Exception {
        return tokens(file.toUri()).check(signed(claims));
    }

    @Test
    void acceptsThreeAlgorithms() throws Exception {
        IdentityTokens tokens = tokens(file.toUri());
        for (String token : List.of(
                signed(claims()),
                signed(claims(), JWSAlgorithm.PS256, "rsa", new RSASSASigner(RSA)),
                signed(claims(), JWSAlgorithm.ES256, "ec", new ECDSASigner(EC)))) {
            IdentityTokens.Identity identity = Objects.requireNonNull(tokens.check(token));
            assertThat(identity.user()).isEqualTo("ann");
            assertThat(identity.claims().roles()).containsExactly("billing");
            assertThat(identity.claims().isAdministrator()).isFalse();
        }
    }

    @Test
    void refusesOtherAlgorithms() throws Exception {
        IdentityTokens tokens = tokens(file.toUri());
        assertThat(tokens.check(new PlainJWT(claims().build()).serialize())).isNull();
        byte[] publicKey = RSA.toPublicJWK().toJSONString().getBytes(StandardCharsets.UTF_8);
        assertThat(tokens.check(signed(claims(), JWSAlgorithm.HS256, "rsa", new MACSigner(publicKey))))
                .isNull();
        assertThat(tokens.check(signed(claims(), JWSAlgorithm.RS512, "rsa", new RSASSASigner(RSA))))
                .isNull();
        assertThat(tokens.check(signed(claims(), JWSAlgorithm.RS256, "rsa", new RSASSASigner(rsa("other")))))
                .as("another key with a known name")
                .isNull();
        assertThat(tokens.check("eyJ.not.it")).isNull();
    }

    @Test
    void checksIssuerAudienceAndTime() throws Exception {
        assertThat(check(claims())).isNotNull();
        assertThat(check(claims().issuer("https://evil.example"))).isNull();
        assertThat(check(claims().issuer(null))).isNull();
        assertThat(check(claims().audience("other"))).isNull();
        assertThat(check(claims().audience((String) null))).isNull();
        assertThat(check(claims().expirationTime(Date.from(NOW.minusSeconds(1)))))
                .isNull();
        assertThat(check(claims().expirationTime(null))).isNull();
        assertThat(check(claims().notBeforeTime(Date.from(NOW.plusSeconds(30)))))
                .isNotNull();
        assertThat(check(claims().notBeforeTime(Date.from(NOW.plusSeconds(90)))))
                .isNull();
        assertThat(check(claims().subject("(local administrator)"))).isNull();
    }

    @Test
    void aKnownTokenExpiresToo() throws Exception {
        IdentityTokens tokens = tokens(file.toUri());
        String token = signed(claims());
        assertThat(tokens.check(token)).isNotNull();
        time = NOW.plusSeconds(60);
        assertThat(tokens.check(token)).isNull();
    }

    @Test
    void onlyTheConfiguredRoleMakesAnAdministrator() throws Exception {
        IdentityTokens.Identity ops =
                Objects.requireNonNull(check(claims().claim("groups", List.of("ops", "billing"))));
        assertThat(ops.claims().isAdministrator()).isTrue();
        assertThat(ops.claims().roles()).isEqualTo(Set.of("ops", "billing"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"system:serviceaccount:shop:api", "auth0|42", "_aB-9", "Zoë Müller", "repo:acme/shop:ref:main"})
    void acceptsTheSubjectsOfCommonProviders(String subject) throws Exception {
        assertThat(Objects.requireNonNull(check(claims().subject(subject))).user())
                .isEqualTo(subject);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "*", "ann\nbob"})
    void refusesSubjectsThatAreNoNames(String subject) throws Exception {
        assertThat(check(claims().subject(subject))).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"JWT", "at+jwt", "application/at+jwt", "at+JWT", "application/jwt"})
    void acceptsTheTypesOfAccessTokens(String type) throws Exception {
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.RS256)
                        .keyID("rsa")
                        .type(new JOSEObjectType(type))
                        .build(),
                claims().build());
        token.sign(new RSASSASigner(RSA));
        assertThat(tokens(file.toUri()).check(token.serialize())).isNotNull();
    }

    private Set<String> roles(String rolesClaim, String name, Object value) throws Exception {
        IdentityTokens tokens = new IdentityTokens(
                new BrokerConfig.Oidc("https://idp.example", "millrace", file.toUri(), null, "sub", rolesClaim, ""),
                () -> time);
        return Objects.requireNonNull(tokens.check(signed(claims().claim(name, value))))
                .claims()
                .roles();
    }

    private boolean hasUnknownRoles(String name, Object value) throws Exception {
        return Objects.requireNonNull(check(claims().claim("groups", null).claim(name, value)))
                .claims()
                .hasUnknownRoles();
    }

    @Test
    void omittedRolesAreUnknown() throws Exception {
        assertThat(hasUnknownRoles("_claim_names", Map.of("groups", "src1"))).isTrue();
        assertThat(hasUnknownRoles("hasgroups", true)).isTrue();
        assertThat(hasUnknownRoles("hasgroups", "true")).isTrue();
        assertThat(hasUnknownRoles("groups", List.of(Map.of("name", "guests")))).isTrue();
        assertThat(hasUnknownRoles("groups", 7)).isTrue();

        assertThat(hasUnknownRoles("groups", List.of())).isFalse();
        assertThat(hasUnknownRoles("hasgroups", false)).isFalse();
        assertThat(hasUnknownRoles("_claim_names", Map.of("group", "src1"))).isFalse();
    }

    @Test
    void findsRolesByAPath() throws Exception {
        List<String> roles = List.of("Sales Team");
        assertThat(roles("realm_access.roles", "realm_access", Map.of("roles", roles)))
                .containsExactly("Sales Team");
        assertThat(roles("https://acme.example/roles", "https://acme.example/roles", roles))
                .containsExactly("Sales Team");
        assertThat(roles("resource_access.my.app.roles", "resource_access", Map.of("my.app", Map.of("roles", roles))))
                .containsExactly("Sales Team");
        assertThat(roles("realm_access.roles", "realm_access", "roles")).isEmpty();
    }

    @Test
    void splitsOnlyScopesAtSpaces() throws Exception {
        assertThat(roles("groups", "groups", "retired ops")).containsExactly("retired ops");
        assertThat(roles("scope", "scope", "read  write")).containsExactlyInAnyOrder("read", "write");
        assertThat(roles("scp", "scp", "read write")).containsExactlyInAnyOrder("read", "write");
    }

    private static void assertUnavailable(IdentityTokens tokens, String token) {
        assertThatExceptionOfType(FaultException.class)
                .isThrownBy(() -> tokens.check(token))
                .satisfies(e -> assertThat(e.fault().code().retry()).isEqualTo(ErrorCode.Retry.SAME));
    }

    @Test
    void theLastKeysOutlastAnOutageOfTheProvider() throws Exception {
        IdentityTokens tokens = tokens(file.toUri());
        JWTClaimsSet.Builder claims = claims().expirationTime(Date.from(NOW.plus(Duration.ofDays(2))));
        String token = signed(claims);
        assertThat(tokens.check(token)).isNotNull();

        Files.writeString(file, "<html>Bad Gateway</html>");
        time = NOW.plus(ProviderKeys.MAX_AGE).minus(ProviderKeys.REFRESH);
        assertThat(tokens.check(token)).isNotNull();
        assertUnavailable(tokens, signed(claims, JWSAlgorithm.RS256, "rotated", new RSASSASigner(RSA)));
        assertThat(tokens.keyFailures()).as("one read within the pause").isEqualTo(1);

        time = NOW.plus(ProviderKeys.MAX_AGE);
        assertUnavailable(tokens, token);
        assertThat(tokens.check("no token")).isNull();

        publish();
        time = time.plus(ProviderKeys.RETRY);
        assertThat(tokens.check(token)).isNotNull();
    }

    @Test
    void aRemovedKeyIsRefusedAfterTheRefresh() throws Exception {
        IdentityTokens tokens = tokens(file.toUri());
        String token = signed(claims().expirationTime(Date.from(NOW.plus(Duration.ofDays(2)))));
        assertThat(tokens.check(token)).isNotNull();
        Files.writeString(file, new JWKSet(EC).toString());
        time = NOW.plus(ProviderKeys.REFRESH);
        assertThat(tokens.check(token)).isNull();
    }

    @Test
    void aClockThatIsSetBackDoesNotDelayTheNextRead() throws Exception {
        Files.delete(file);
        IdentityTokens tokens = tokens(file.toUri());
        String token = signed(claims());
        assertUnavailable(tokens, token);
        publish();
        time = NOW.minus(Duration.ofHours(1));
        assertUnavailable(tokens, token);
        time = time.plus(ProviderKeys.RETRY);
        assertThat(tokens.check(token)).isNotNull();
    }

    @Test
    void trustsTheConfiguredAuthoritiesForHttps() throws Exception {
        TestCertificates certificates = new TestCertificates();
        Identity identity = certificates.broker("localhost");
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        store.setKeyEntry("own", identity.key(), new char[0], new Certificate[] {identity.certificate()});
        KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        managers.init(store, new char[0]);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(managers.getKeyManagers(), null, null);
        HttpsServer server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(context));
        serveKeys(server);
        try {
            URI keys = URI.create("https://localhost:" + server.getAddress().getPort() + "/keys");
            assertUnavailable(tokens(keys), signed(claims()));
            Path authorities = Files.writeString(directory.resolve("ca.pem"), certificates.text());
            IdentityTokens tokens = new IdentityTokens(
                    new BrokerConfig.Oidc("https://idp.example", "millrace", keys, authorities, "sub", "groups", ""),
                    () -> time);
            assertThat(tokens.check(signed(claims()))).isNotNull();
        } finally {
            server.stop(0);
        }
    }

    private void serveKeys(HttpServer server) {
        server.createContext("/keys", exchange -> {
            byte[] keys = Files.readAllBytes(file);
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, keys.length);
            exchange.getResponseBody().write(keys);
            exchange.close();
        });
        server.start();
    }

    @Test
    void readsKeysAgainForAnUnknownOne() throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        serveKeys(server);
        try {
            IdentityTokens tokens =
                    tokens(URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/keys"));
            assertThat(tokens.check(signed(claims()))).isNotNull();
            RSAKey next = rsa("next");
            Files.writeString(file, new JWKSet(List.of(RSA, next)).toString());
            assertThat(tokens.check(signed(claims(), JWSAlgorithm.RS256, "next", new RSASSASigner(next))))
                    .isNotNull();
        } finally {
            server.stop(0);
        }
    }
}
