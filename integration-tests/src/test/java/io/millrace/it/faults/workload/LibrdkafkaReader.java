package io.millrace.it.faults.workload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.cluster.Credentials;
import io.millrace.it.faults.testbed.RackClient;
import io.millrace.it.faults.testbed.Round;
import io.millrace.testing.Checkout;
import io.millrace.testing.Prerequisites;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;

/** Reads a topic from followers with librdkafka, in a process that ends at an offset reset. Thread safe. */
final class LibrdkafkaReader {
    private static final String PYTHON = "/usr/bin/python3";

    private final FlightTopic topic;
    private final ProcessBuilder command;
    private final Path log;
    private final Queue<Flight> received = new ConcurrentLinkedQueue<>();

    LibrdkafkaReader(Round round, FlightTopic topic, int partitions) {
        Prerequisites.require(
                Files.isDirectory(Path.of("/usr/lib/python3/dist-packages/confluent_kafka")),
                "Debian's python3-confluent-kafka is not installed");
        this.topic = topic;
        Properties kafka = round.testbed().kafka();
        log = round.directory().resolve("librdkafka.log");
        command = new ProcessBuilder(
                        PYTHON,
                        Checkout.root()
                                .resolve("integration-tests/clients/kafka/confluent_tail.py")
                                .toString(),
                        topic.name(),
                        String.valueOf(partitions),
                        "bootstrap.servers=" + kafka.getProperty("bootstrap.servers"),
                        "client.rack=" + round.readsInRack(RackClient.LIBRDKAFKA, topic.name()),
                        "socket.timeout.ms=5000",
                        "topic.metadata.refresh.interval.ms=5000",
                        "reconnect.backoff.max.ms=1000",
                        "security.protocol=SASL_SSL",
                        "ssl.ca.location=" + kafka.getProperty("ssl.truststore.location"),
                        "sasl.mechanism=PLAIN",
                        "sasl.username=" + Credentials.USER,
                        "sasl.password="
                                + round.testbed().cluster().credentials().token())
                .redirectError(log.toFile());
    }

    void run(BooleanSupplier running) throws IOException {
        Process process = command.start();
        try (BufferedReader lines = process.inputReader(UTF_8)) {
            while (running.getAsBoolean()) {
                String line = lines.readLine();
                assertThat(line)
                        .as("the output of librdkafka, whose log is %s", log)
                        .isNotNull();
                if (!line.isEmpty()) {
                    String[] fields = line.split(" ", 3);
                    Flight flight = Flight.parse(fields[2].getBytes(UTF_8));
                    topic.received("librdkafka", Integer.parseInt(fields[0]), Long.parseLong(fields[1]), flight);
                    received.add(flight);
                }
            }
        } finally {
            process.destroyForcibly();
        }
    }

    int count() {
        return received.size();
    }

    List<Flight> received() {
        return List.copyOf(received);
    }
}
