package io.millrace.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.cluster.CliTool;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A broker with the environment of the container image serves every protocol on the address that the image names. A
 * second loopback address stands in for all addresses, and free ports for the usual ones.
 */
@FullStage
final class ImageSettingsIT {
    private static final String ADDRESS = "127.0.0.2";
    private static final Pattern VARIABLE = Pattern.compile("(?m)^(?:ENV)? +(MILLRACE_\\w+)=(\\S+)");

    @TempDir
    Path directory;

    private ForkedBroker start(String security) throws IOException {
        Map<String, String> image = new HashMap<>();
        VARIABLE.matcher(Files.readString(Path.of("../deploy/docker/Dockerfile")))
                .results()
                .forEach(found -> image.put(found.group(1), found.group(2).replace("0.0.0.0", ADDRESS)));
        assertThat(image)
                .containsEntry("MILLRACE_KAFKA_PORT", "if-free")
                .containsEntry("MILLRACE_AMQP_PORT", "if-free")
                .doesNotContainKey("MILLRACE_SCHEMA_REGISTRY_PORT");
        return ForkedBroker.in(directory)
                .environment(image)
                .with("--security", security, "--kafka-port", "0", "--amqp-port", "0", "--schema-registry-port", "0")
                .start();
    }

    private static void assertListens(ForkedBroker broker) throws IOException {
        String ready = Files.readAllLines(broker.log()).stream()
                .filter(line -> line.startsWith("Millrace broker is ready"))
                .findFirst()
                .orElseThrow();
        for (String protocol : List.of("grpc", "http", "kafka", "amqp")) {
            int port = broker.port(protocol + "Port");
            assertThat(ready).contains(protocol + " " + ADDRESS + ":" + port);
            new Socket(InetAddress.getByName(ADDRESS), port).close();
        }
        new Socket(InetAddress.getByName(ADDRESS), broker.port("schemaRegistryPort")).close();
    }

    @Test
    void servesEveryProtocolWhenOpen() throws IOException {
        try (ForkedBroker broker = start("off")) {
            assertListens(broker);
        }
    }

    @Test
    void servesEveryProtocolWhenSecuredAndAcceptsItsAdminToken() throws IOException {
        try (ForkedBroker broker = start("on")) {
            assertListens(broker);
            Map<String, String> variables = Map.of(
                    "MILLRACE_DATA_DIRECTORY",
                    broker.data().toString(),
                    "MILLRACE_SERVER_NAME",
                    "localhost",
                    "MILLRACE_BOOTSTRAP",
                    ADDRESS + ":" + broker.port("grpcPort"));
            CliTool.Run run = CliTool.in(directory, "").runWith(InputStream.nullInputStream(), variables, "whoami");
            assertThat(run.exitCode()).as(run.err()).isZero();
        }
    }
}
