package io.millrace.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import io.millrace.testing.Prerequisites;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The same program with clients for Java, Node and Ruby: confirms, returned messages, a headers exchange, priorities,
 * expiration, and retries by way of a waiting queue. Each prints what RabbitMQ 3.10.8 has it print.
 */
@FullStage
final class OtherClientsTest {
    private static final Path PROGRAMS = Path.of("clients/amqp").toAbsolutePath();
    private static final Path EXPECTED = PROGRAMS.resolve("features.txt");

    @TempDir
    private static Path directory;

    private static TestBroker broker;

    @BeforeAll
    static void borrow(@Shared TestBroker shared) {
        broker = shared;
    }

    @Test
    void java() throws Exception {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        FeatureProgram.run(broker.amqpPort(), new PrintStream(printed, true, UTF_8));
        assertThat(printed.toString(UTF_8)).isEqualTo(Files.readString(EXPECTED));
    }

    @Test
    void amqplibForNode() throws Exception {
        Prerequisites.require(Files.isDirectory(PROGRAMS.resolve("node_modules")), "npm ci has not run in " + PROGRAMS);
        assertPrints("node", "features.js");
    }

    @Test
    void bunnyForRuby() throws Exception {
        Prerequisites.require(Files.isExecutable(Path.of("/usr/bin/ruby")), "Debian's ruby-bunny is not installed");
        assertPrints("/usr/bin/ruby", "features.rb");
    }

    private static void assertPrints(String interpreter, String program) throws Exception {
        Path printed = directory.resolve(program + ".txt");
        Process process = new ProcessBuilder(
                        interpreter, PROGRAMS.resolve(program).toString(), Integer.toString(broker.amqpPort()))
                .redirectErrorStream(true)
                .redirectOutput(printed.toFile())
                .start();
        try {
            process.waitFor(60, TimeUnit.SECONDS);
            assertThat(printed).hasSameTextualContentAs(EXPECTED);
        } finally {
            process.destroyForcibly();
        }
    }
}
