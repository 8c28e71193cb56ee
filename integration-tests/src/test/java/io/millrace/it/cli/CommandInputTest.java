package io.millrace.it.cli;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.it.cluster.CliTool;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Addresses, options and files as new users give them to the command-line tool. */
@FullStage
final class CommandInputTest {
    private static final String MARKED = "\uFEFF" + SecuredBroker.PASSWORD;

    @TempDir
    Path directory;

    private String commonOptions = "";

    private String run(TestBroker broker, int exitCode, String command) {
        CliTool.Run run =
                CliTool.in(directory, "127.0.0.1:" + broker.port("grpc")).run((command + commonOptions).split(" ", -1));
        assertThat(run.exitCode()).as("%s: %s", command, run).isEqualTo(exitCode);
        return run.out() + run.err();
    }

    private Path file(String text, Charset encoding) throws IOException {
        return Files.writeString(Files.createTempFile(directory, "input", ""), text, encoding);
    }

    @ParameterizedTest
    @ValueSource(strings = {"kafka", "amqp", "http"})
    void anotherPortOfTheBrokerIsNamedAsTheCause(String listener, @Shared TestBroker broker) {
        CliTool cli = CliTool.in(directory, "127.0.0.1:" + broker.port(listener));
        // On a busy machine, the short timeout can expire before the connection is made.
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(
                                cli.run("topic", "list", "--timeout", "0.5").err())
                        .contains("gRPC port")
                        .doesNotContain("Start one", "unknown reason", "a bug"));
    }

    @Test
    void commandsThatCallEachBrokerReachAnIpv6Address() {
        try (TestBroker broker = TestBroker.start(directory.resolve("broker"), "listen.host=[::1]")) {
            String address = "[::1]:" + broker.port("grpc");
            CliTool cli = CliTool.in(directory, address);
            assertThat(cli.run("cluster", "status").out()).contains(address);
            for (CliTool.Run run : List.of(cli.run("doctor"), cli.run("cluster", "secure", "--check"))) {
                assertThat(run.exitCode()).as("%s", run).isIn(0, 1);
                assertThat(run.out() + run.err()).doesNotContain("brackets", "unreachable");
            }
        }
    }

    @Test
    void aBodyFromAFileIsPublishedUnchanged(@Shared TestBroker broker, @UniqueName String queue) throws IOException {
        String body = "\"hello\"  # it's\r\n";
        run(broker, 0, "queue declare " + queue + " --arguments @" + file("{\"x-max-length\": 5}", UTF_8));
        run(broker, 0, "exchange bind amq.direct --queue " + queue + " -k " + queue);
        String publish = "exchange publish amq.direct -k " + queue + " --body @";
        run(broker, 0, publish + file(body, UTF_8));
        assertThat(run(broker, 0, publish + "absent")).contains("No file was read");

        assertThat(run(broker, 0, "consume -q --back 1h --queue " + queue)).isEqualTo(body + "\n@absent\n");
    }

    @Test
    void aByteOrderMarkIsNoPartOfASecretButLocksNoUserOut() throws IOException {
        try (SecuredBroker secured = new SecuredBroker(directory.resolve("broker"))) {
            TestBroker broker = secured.broker;
            commonOptions = " --ca " + secured.authorities();
            String token = " --token-file " + file("\uFEFF" + secured.adminToken() + "\r\n", UTF_8);
            Path marked = file(MARKED + "\r\n", UTF_8);
            Path plain = file(SecuredBroker.PASSWORD, UTF_8);
            Path wide = file(SecuredBroker.PASSWORD, UTF_16LE);

            run(broker, 0, "user create ann --password-file " + marked + token);
            run(broker, 0, "login -u ann --password-file " + plain);
            assertThat(run(broker, 0, "login -u ann --password-file " + marked)).doesNotContain("byte order mark");
            run(broker, 0, "login -u ann --password-file " + file(MARKED + "\r\n", UTF_16LE));
            run(broker, 0, "whoami --token-file " + file("\uFEFF" + secured.adminToken() + "\r\n", UTF_16LE));
            run(broker, 5, "login -u ann --password-file " + file(MARKED + "x", UTF_8));
            for (String command : List.of(
                    "user create bob" + token + " --password-file ",
                    "login -u ann --password-file ",
                    "whoami --token-file ")) {
                assertThat(run(broker, 1, command + wide)).contains(wide + " has zero bytes", "Save it as UTF-8");
            }

            var _ = secured.access().createUser("old", MARKED, List.of(), false);
            assertThat(run(broker, 0, "login -u old --password-file " + marked)).contains("byte order mark");
            run(broker, 0, "token create --current-password-file " + marked);
            run(broker, 0, "user password old --current-password-file " + marked + " --password-file " + marked);
            run(broker, 0, "login -u old --password-file " + plain);
        }
    }
}
