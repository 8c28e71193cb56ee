package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.command.ConnectionOptions;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Terminal;
import io.millrace.cli.context.Context;
import io.millrace.cli.context.ContextFile;
import io.millrace.client.TlsConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ContextCommandsTest {
    private final FakeTerminal fake = new FakeTerminal();

    @TempDir
    private Path home;

    private Terminal terminal(String... variables) {
        Map<String, String> environment = new HashMap<>(Map.of("HOME", home.toString()));
        for (int i = 0; i < variables.length; i += 2) {
            environment.put(variables[i], variables[i + 1]);
        }
        return fake.with("", environment, false);
    }

    private int run(String... args) {
        fake.out.reset();
        fake.err.reset();
        return Main.run(terminal(), args);
    }

    @Test
    void theFirstContextIsInUseUntilAnotherIsChosen() {
        assertThat(run("context", "set", "staging", "--bootstrap", "10.0.0.1:7070,10.0.0.2:7070"))
                .isZero();
        assertThat(run("context", "set", "tunnel", "--bootstrap", "localhost:7070", "--forward", "--namespace", "acme"))
                .isZero();
        assertThat(run("context", "list")).isZero();
        assertThat(fake.out().lines())
                .containsExactly(
                        "IN USE  CONTEXT  BROKERS                      FORWARD  TLS  NAMESPACE",
                        "*       staging  10.0.0.1:7070,10.0.0.2:7070  -        -    -",
                        "        tunnel   localhost:7070               yes      -    acme");
        assertThat(run("context", "use", "tunnel")).isZero();
        assertThat(run("context", "delete", "staging")).isZero();
        assertThat(run("context", "list", "-o", "yaml")).isZero();
        assertThat(fake.out())
                .isEqualTo(
                        "current: \"tunnel\"\nbyName:\n  tunnel:\n    bootstrap: \"localhost:7070\"\n    forward: true\n    tls: null\n    namespace: \"acme\"\n");
    }

    @Test
    void whatIsSaidLastNamesTheBrokers() {
        assertThat(run("context", "set", "staging", "--bootstrap", "staging:7070"))
                .isZero();
        assertThat(run("context", "set", "tunnel", "--bootstrap", "tunnel:7070", "--forward"))
                .isZero();
        assertThat(target(terminal())).isEqualTo(target("staging:7070", false, "context staging"));
        assertThat(target(terminal("MILLRACE_BOOTSTRAP", "variable:7070")))
                .isEqualTo(target("variable:7070", false, "MILLRACE_BOOTSTRAP"));
        assertThat(target(terminal("MILLRACE_BOOTSTRAP", "variable:7070"), "--context", "tunnel"))
                .isEqualTo(target("tunnel:7070", true, "context tunnel"));
        assertThat(target(terminal("XDG_CONFIG_HOME", home.resolve("elsewhere").toString())))
                .isEqualTo(target(ConnectionOptions.DEFAULT_BOOTSTRAP, false, ""));
        assertThat(target(terminal(), "--bootstrap", "option:7070", "--forward"))
                .isEqualTo(target("option:7070", true, "--bootstrap"));
    }

    private static ConnectionOptions.Target target(String bootstrap, boolean forward, String origin) {
        return new ConnectionOptions.Target(bootstrap, forward, origin);
    }

    private static ConnectionOptions.Target target(Terminal terminal, String... options) {
        ConnectionOptions connection = new ConnectionOptions();
        var _ = new picocli.CommandLine(connection).parseArgs(options);
        return connection.target(terminal);
    }

    @Test
    void saysWhatIsWrongWithAContext() throws Exception {
        assertThat(run("context", "use", "nowhere")).isEqualTo(ExitCode.NOT_FOUND.number());
        assertThat(fake.err()).contains("context 'nowhere' does not exist");
        assertThat(run("topic", "list", "--context", "nowhere")).isEqualTo(ExitCode.NOT_FOUND.number());
        Path file = home.resolve(".config/millrace/contexts.properties");
        Files.createDirectories(file.getParent());
        Files.writeString(file, "a=\\u12x");
        assertThat(run("topic", "list")).isEqualTo(ExitCode.FAILURE.number());
        assertThat(fake.err()).contains(file.toString(), "fix or delete the file");
    }

    @ParameterizedTest
    @ValueSource(strings = {"certs", "my certs", "certs\\users", "certs\\new"})
    void aContextKeepsItsTlsSettings(String folder) throws IOException {
        Path ca = home.resolve(folder).resolve("ca.pem");
        Path certificate = ca.resolveSibling("user.pem");
        Path key = ca.resolveSibling("user.key");

        assertThat(run(
                        "context",
                        "set",
                        "private",
                        "-b",
                        "a:7070",
                        "--ca=" + ca,
                        "--cert=" + certificate,
                        "--cert-key=" + key,
                        "--server-name=millrace"))
                .isZero();
        assertThat(run("context", "set", "public", "-b", "b:7070", "--tls"))
                .as(fake.err())
                .isZero();

        assertThat(new ContextFile(home.resolve(".config/millrace"))
                        .read()
                        .byName()
                        .values())
                .extracting(Context::tls)
                .containsExactly(new TlsConfig(ca, certificate, key, "millrace"), TlsConfig.standard());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"--tls --cert=user.pem", "--tls --cert-key=user.key", "--cert=user.pem --cert-key=user.key"})
    void refusesIncompleteCertificateOptions(String options) {
        assertThat(run(("context set private -b a:7070 " + options).split(" ", -1)))
                .isEqualTo(ExitCode.USAGE.number());
        assertThat(fake.err()).contains("must be used together");
        assertThat(home).isEmptyDirectory();
    }
}
