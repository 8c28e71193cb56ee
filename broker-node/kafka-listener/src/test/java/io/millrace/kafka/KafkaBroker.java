package io.millrace.kafka;

import io.millrace.broker.Broker;
import io.millrace.broker.config.ConfigLoader;
import io.millrace.broker.process.Environment;
import io.millrace.time.Time;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/** A broker in this process that listens for Kafka's clients on loopback. */
final class KafkaBroker implements AutoCloseable {
    private final Broker broker;
    private final int port;

    private KafkaBroker(Broker broker, int port) {
        this.broker = broker;
        this.port = port;
    }

    static KafkaBroker start(Path directory, String... settings) throws IOException {
        int port;
        try (ServerSocket free = new ServerSocket(0)) {
            port = free.getLocalPort();
        }
        ConfigLoader loader = new ConfigLoader(1, 256L << 20)
                .set("data-directory", directory.toString())
                .set("listen.port", "0")
                .set("http.port", "0")
                .set("kafka.port", Integer.toString(port))
                .set("storage.segment-bytes", "4MiB")
                .set("stop.grace", "1s");
        for (String setting : settings) {
            loader.set(setting);
        }
        Broker broker = Broker.start(
                loader.load(),
                new Environment(
                        Time.system(),
                        System::nanoTime,
                        () -> ThreadLocalRandom.current().nextLong(),
                        (what, cause) -> {
                            throw new AssertionError(what, cause);
                        },
                        any -> Long.MAX_VALUE,
                        ProcessHandle.current().pid()));
        return new KafkaBroker(broker, port);
    }

    int port() {
        return port;
    }

    /** Returns the value of a metric without labels. */
    double metric(String name) throws IOException, InterruptedException {
        URI page = URI.create("http://127.0.0.1:" + broker.httpPort() + "/metrics");
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(page).build(), HttpResponse.BodyHandlers.ofLines())
                .body()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length() + 1)))
                .findFirst()
                .orElseThrow();
    }

    int grpcPort() {
        return broker.grpcPort();
    }

    Map<String, Object> clientConfig() {
        return Map.of("bootstrap.servers", "127.0.0.1:" + port);
    }

    @Override
    public void close() {
        broker.close();
    }
}
