package io.millrace.it.security;

import static io.millrace.broker.fixture.SecuredBroker.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.it.cluster.CliTool;
import io.millrace.it.cluster.CliTool.Run;
import io.millrace.testing.FullStage;
import io.millrace.tls.Identity;
import io.millrace.tls.Pem;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what users of the command line and of TLS see of a secured broker. */
@FullStage
@Timeout(120)
final class SecuredCommandsIT {
    @TempDir
    static Path directory;

    private static SecuredBroker secured;

    @TempDir
    Path home;

    @BeforeAll
    static void start() throws IOException {
        secured = new SecuredBroker(directory, "tls.client-authorities=tls/ca.pem");
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    @Test
    void aClientWithoutALoginLearnsOnlyThatTheBrokerIsLive() throws Exception {
        assertFails(asUser("topic", "list"), "requires a login");
        assertThat(secured.send("/livez", null).body().strip()).isEqualTo("{\"status\":\"live\"}");
    }

    @Test
    void aClientWithoutTlsIsToldToUseIt() {
        assertFails(cli(secured.broker).run("topic", "list", "--timeout", "30"), "accepts only TLS");
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void acceptsCurrentTlsVersions(String version) throws Exception {
        try (SSLSocket socket = (SSLSocket) secured.sslContext(null)
                .getSocketFactory()
                .createSocket(InetAddress.getLoopbackAddress(), secured.broker.port("grpc"))) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setProtocols(new String[] {version});
            parameters.setApplicationProtocols(new String[] {"h2"});
            socket.setSSLParameters(parameters);
            socket.setSoTimeout(60_000);
            socket.startHandshake();
            assertThat(socket.getApplicationProtocol()).isEqualTo("h2");
        }
    }

    /** The test writes the ClientHello itself, because the JDK refuses to send one for TLS 1.1. */
    @Test
    void refusesTls11() throws IOException {
        String headers = "160302002f" + "0100002b";
        String versionAndRandom = "0302" + "00".repeat(32);
        String sessionCiphersAndCompression = "00" + "0004c009c013" + "0100";
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), secured.broker.port("grpc"))) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream()
                    .write(HexFormat.of().parseHex(headers + versionAndRandom + sessionCiphersAndCompression));
            assertThat(HexFormat.of().formatHex(socket.getInputStream().readNBytes(7)))
                    .as("the fatal alert protocol_version")
                    .matches("1503..00020246");
        }
    }

    @Test
    void aFailedLoginDoesNotRevealWhetherTheUserExists() throws IOException {
        secured.user("dan", false);
        Run existing = logIn("dan", "a wrong password");
        assertFails(existing, "Authentication failed");
        assertThat(logIn("unknown", "a wrong password")).isEqualTo(existing);
    }

    @Test
    void aNewPasswordEndsTheStoredLogin() throws IOException {
        String changed = "another long password";
        ok(asAdministrator("user", "create", "cat", "--password-file", file(PASSWORD)));
        ok(logIn("cat", PASSWORD));
        assertThat(ok(asUser("whoami")).lines()).containsExactly("cat");

        ok(asAdministrator("user", "password", "cat", "--password-file", file(changed)));
        assertFails(asUser("topic", "list"), "Authentication failed");
        assertFails(logIn("cat", PASSWORD), "Authentication failed");
        ok(logIn("cat", changed));
        ok(asUser("logout"));
        assertFails(asUser("topic", "list"), "requires a login");
    }

    @Test
    void createsAndRevokesAToken() throws IOException {
        secured.user("fay", false);
        String token = file(ok(asAdministrator("token", "create", "--user", "fay", "--lifetime", "1h"))
                .out()
                .strip());
        assertThat(ok(asUser("whoami", "--token-file", token)).lines()).containsExactly("fay");

        ok(asAdministrator(
                "token", "revoke", secured.access().tokens("fay").get(0).id()));
        assertFails(asUser("whoami", "--token-file", token), "Authentication failed");
    }

    @Test
    void revokesTheOlderCertificatesOfAUserAndThenAll() throws Exception {
        secured.certifiedUser("gus", false);
        Identity older = secured.certificates.user("gus", Instant.now().minusSeconds(60));
        Identity newer = secured.certificates.user("gus", Instant.now());
        assertThat(ok(whoami(older)).lines()).containsExactly("gus");

        ok(asAdministrator("cert", "revoke", "--user", "gus", "--keep", file(Pem.text(newer.certificate()))));
        assertFails(whoami(older), "Authentication failed");
        assertThat(ok(whoami(newer)).lines()).containsExactly("gus");

        ok(asAdministrator("cert", "revoke", "--user", "gus"));
        assertFails(whoami(newer), "Authentication failed");
    }

    private Run whoami(Identity user) throws Exception {
        return asUser("whoami", "--cert", file(Pem.text(user.certificate())), "--cert-key", file(Pem.text(user.key())));
    }

    @Test
    void explainsPermissionsAsAUserChanges() throws IOException {
        // The last administrator cannot be disabled, so hal must not be the only one.
        secured.user("kim", true);
        String token = file(secured.user("hal"));
        String[] why = {"why", "hal", "read", "topic", "invoices"};
        ok(asAdministrator("allow", "role:billing", "read", "topic", "invoices"));

        ok(asAdministrator("user", "alter", "hal", "--add-role", "billing"));
        assertThat(ok(asUser(TestBroker.concat(why, "--token-file", token))).out())
                .contains("allowed by", "billing");

        ok(asAdministrator("user", "alter", "hal", "--remove-role", "billing"));
        assertFails(asAdministrator(why), "no rule allows it");

        ok(asAdministrator("user", "alter", "hal", "--admin=true"));
        assertThat(ok(asAdministrator(why)).out()).contains("hal is an administrator");

        ok(asAdministrator("user", "alter", "hal", "--disabled=true"));
        assertThat(ok(asAdministrator("user", "list")).out()).containsPattern("hal +password .disabled. +yes");
        assertFails(asUser("whoami", "--token-file", token), "Authentication failed");
    }

    @Test
    void usersCannotChangeTheirOwnPrivileges() throws IOException {
        String token = file(secured.user("ida"));

        assertThat(List.of(
                        "--admin=true",
                        "--add-role=billing",
                        "--remove-role=guest",
                        "--disabled=false",
                        "--move-to=default"))
                .allSatisfy(change ->
                        assertFails(asUser("user", "alter", "ida", change, "--token-file", token), "NOT_AUTHORIZED"));
        assertFails(asUser("cert", "revoke", "--user", "ida", "--token-file", token), "NOT_AUTHORIZED");
    }

    @Test
    void refusesAnUnchangedPasswordAndAnExcessiveLifetime() throws IOException {
        secured.user("jon", false);

        assertFails(
                asAdministrator("user", "password", "jon", "--password-file", file(PASSWORD)),
                "same as the current one");
        assertFails(asAdministrator("token", "create", "--user", "jon", "--lifetime", "3661d"), "at most 3660 days");
    }

    @Test
    void comparesTheRulesWithAFileOfExpectations() throws IOException {
        secured.user("ann", true);
        secured.user("bob", false);
        ok(asAdministrator("allow", "bob", "read", "topic", "orders"));
        String expectations = """
                allowed bob read topic orders
                refused bob write topic orders
                allowed ann alter cluster
                refused bob alter cluster
                """;
        assertThat(ok(asAdministrator("rules", "test", file(expectations))).lines())
                .containsExactly("4 of 4 expectations met");
        assertFails(asAdministrator("rules", "test", file("allowed bob write topic orders")), "no rule allows it");
    }

    @Test
    void removingReadKeepsTheSettingsThatWriteIncludes() throws IOException {
        ok(asAdministrator("allow", "role:both", "read", "topic", "shared"));
        ok(asAdministrator("allow", "role:both", "write", "topic", "shared"));
        assertThat(String.join(
                        "\n",
                        ok(asAdministrator("rules", "remove", "role:both", "read", "topic", "shared"))
                                .lines()))
                .doesNotContain("describe_configs");
        assertThat(String.join("\n", ok(asAdministrator("rules", "list")).lines()))
                .contains("role:both describe_configs");
        ok(asAdministrator("rules", "remove", "role:both", "write", "topic", "shared"));
        assertThat(String.join("\n", ok(asAdministrator("rules", "list")).lines()))
                .doesNotContain("role:both");
    }

    @Test
    void aRefusalDoesNotRevealWhetherTheTopicExists() throws IOException {
        ok(asAdministrator("topic", "create", "secret"));
        String token = file(secured.user("eve"));
        Run existing = asUser("topic", "describe", "secret", "--token-file", token);
        Run absent = asUser("topic", "describe", "absent", "--token-file", token);
        assertFails(existing, "NOT_AUTHORIZED");
        assertThat(absent.toString().replace("absent", "secret")).isEqualTo(existing.toString());
    }

    @Test
    void anOpenBrokerHasNoUsers() throws IOException {
        try (TestBroker open = TestBroker.start(home.resolve("data"))) {
            assertFails(
                    cli(open).run("user", "create", "eve", "--admin", "--password-file", file(PASSWORD)),
                    "not secured has no users");
        }
    }

    private CliTool cli(TestBroker broker) {
        return CliTool.in(home, "127.0.0.1:" + broker.port("grpc"));
    }

    /** Runs a command over TLS, with the login that this test has stored, if any. */
    private Run asUser(String... arguments) {
        return cli(secured.broker)
                .run(TestBroker.concat(arguments, "--ca", secured.authorities().toString()));
    }

    private Run asAdministrator(String... arguments) throws IOException {
        return asUser(TestBroker.concat(arguments, "--token-file", file(secured.adminToken())));
    }

    private Run logIn(String user, String password) throws IOException {
        return asUser("login", "--user", user, "--password-file", file(password));
    }

    private String file(String content) throws IOException {
        return Files.writeString(Files.createTempFile(home, "input", ".txt"), content + "\n")
                .toString();
    }

    private static Run ok(Run run) {
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run;
    }

    private static void assertFails(Run run, String message) {
        assertThat(run.out() + run.err()).contains(message);
        assertThat(run.exitCode()).isNotZero();
    }
}
