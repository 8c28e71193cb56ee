package io.millrace.testkit;

import io.millrace.broker.Broker;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.ConfigLoader;
import io.millrace.broker.process.Environment;
import io.millrace.common.Directories;
import io.millrace.text.Addresses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The broker that all tests of this process share. It uses free ports and a temporary directory, which is deleted at
 * the end.
 */
final class LocalBroker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LocalBroker.class);

    private final TestClock clock = new TestClock();
    private final AtomicInteger sandboxes = new AtomicInteger();
    private final Path directory;
    private final Broker broker;
    private final Tidying tidying;

    /** @param operatingSystem the value of the property {@code os.name} */
    LocalBroker(String operatingSystem) {
        requireSupported(operatingSystem);
        try {
            directory = Files.createTempDirectory("millrace-test-");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create a temporary directory for the test broker", e);
        }
        broker = Broker.start(
                config(directory),
                new Environment(
                        clock,
                        System::nanoTime,
                        () -> ThreadLocalRandom.current().nextLong(),
                        (what, cause) -> LOG.error("The test broker stopped: {}", what, cause),
                        any -> Long.MAX_VALUE,
                        ProcessHandle.current().pid()));
        clock.stir().watch(() -> !broker.isAtRest());
        tidying = new Tidying(address("grpc"));
    }

    /** A broker fsyncs directories and counts hard links, which Java cannot do on Windows. */
    private static void requireSupported(String operatingSystem) {
        if (operatingSystem.startsWith("Windows")) {
            throw new UnsupportedOperationException("the Millrace test kit cannot start a broker on " + operatingSystem
                    + ", because a broker needs the file system of Linux or macOS. Run the tests in WSL 2 (Windows"
                    + " Subsystem for Linux).");
        }
    }

    private static BrokerConfig config(Path directory) {
        return new ConfigLoader(1, 256L << 20)
                .set("data-directory", directory.toString())
                .set("listen.port", "0")
                .set("http.port", "0")
                .set("kafka.port", "0")
                .set("amqp.port", "0")
                .set("schema-registry.port", "0")
                .set("kafka.group-initial-delay", "0s")
                .set("storage.segment-bytes", "4MiB")
                .set("stop.grace", "1s")
                .load();
    }

    private String address(String listener) {
        return broker.clientPorts().stream()
                .filter(port -> port.name().equals(listener))
                .map(port -> Addresses.format(port.host(), port.number()))
                .findFirst()
                .orElseThrow();
    }

    Sandbox sandbox() {
        return new Sandbox(
                address("grpc"),
                address("kafka"),
                address("amqp"),
                address("schema-registry"),
                clock,
                tidying,
                sandboxes.incrementAndGet());
    }

    @Override
    public void close() {
        tidying.close();
        broker.close();
        clock.stop();
        try {
            Directories.delete(directory);
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("Failed to delete {}", directory, e);
        }
    }
}
