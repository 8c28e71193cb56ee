package io.millrace.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The package's {@code preinst} refuses an upgrade after which the broker would not start. */
@FullStage
final class PackageCheckTest {
    private static Shell shell;
    private static Path directory;

    @BeforeAll
    static void start(@TempDir Path temporary) {
        directory = temporary;
        for (String security : new String[] {"off", "brokers", "on"}) {
            TestBroker.start(directory.resolve(security), "security=" + security)
                    .close();
        }
        shell = Lab.host(directory);
        shell.run("sed \"s,/etc/millrace,$WORK,g\" \"$CHECKOUT\"/deploy/debian/preinst >preinst");
    }

    @AfterAll
    static void stop() {
        shell.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            off     | #listen.host: 0.0.0.0                 |                                        |
            off     | listen.host: "127.0.0.1" # local      | MILLRACE_LISTEN_ADVERTISED_HOST=a.test |
            off     | listen.host: 10.0.0.1                 |                                        | security: off
            off     | amqp:~  host: 0.0.0.0~security: auto  |                                        | security: off
            off     |                                       | MILLRACE_LISTEN_HOST=0.0.0.0           | security: off
            off     | listen.host: 10.0.0.1~security: "off" |                                        |
            off     | listen.host: 10.0.0.1                 | MILLRACE_SECURITY=off                  |
            brokers | listen.host: 10.0.0.1                 |                                        | security: brokers
            on      | listen.host: 10.0.0.1                 |                                        |
            new     | listen.host: 10.0.0.1                 |                                        |
            on      | #cluster.join-only: false             |                                        |
            on      | amqp.ack-window: 100                  |                                        | amqp.ack-window
            on      | cluster:~  join-only: true            |                                        | cluster.join-only
            on      |                                       | MILLRACE_CLUSTER_JOIN_ONLY=true        | cluster.join-only
            """)
    void checksTheSettings(String data, String settings, String variable, String refusal) {
        shell.write(
                "millrace.yaml",
                "data-directory: " + directory.resolve(data) + "\n"
                        + (settings == null ? "" : settings.replace('~', '\n') + "\n"));
        shell.write("environment", variable == null ? "" : variable + "\n");

        Shell.Result result = shell.attempt("sh preinst upgrade 0.5.0");

        assertThat(result.exitCode()).as(result.err()).isEqualTo(refusal == null ? 0 : 1);
        assertThat(result.err()).contains(refusal == null ? "" : refusal);
    }
}
