package io.millrace.amqp;

import com.rabbitmq.client.ConnectionFactory;
import io.millrace.broker.Broker;
import io.millrace.broker.config.ConfigLoader;
import io.millrace.broker.process.Environment;
import io.millrace.testing.FreePorts;
import io.millrace.time.Time;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongSupplier;

/** A broker in this process that listens for AMQP clients on loopback. */
final class AmqpBroker implements AutoCloseable {
    private final Broker broker;
    private final int port;

    private AmqpBroker(Broker broker, int port) {
        this.broker = broker;
        this.port = port;
    }

    static AmqpBroker start(Path directory, String... settings) throws IOException {
        return start(directory, () -> Long.MAX_VALUE, settings);
    }

    /** @param usableBytes of the disk */
    static AmqpBroker start(Path directory, LongSupplier usableBytes, String... settings) throws IOException {
        return start(directory, Time.system(), usableBytes, settings);
    }

    static AmqpBroker start(Path directory, Time time, LongSupplier usableBytes, String... settings)
            throws IOException {
        int port = FreePorts.take(1).get(0);
        ConfigLoader loader = new ConfigLoader(1, 256L << 20)
                .set("data-directory", directory.toString())
                .set("listen.port", "0")
                .set("http.port", "0")
                .set("amqp.port", Integer.toString(port))
                .set("storage.segment-bytes", "4MiB")
                .set("stop.grace", "1s");
        for (String setting : settings) {
            loader.set(setting);
        }
        Broker broker = Broker.start(
                loader.load(),
                new Environment(
                        time,
                        System::nanoTime,
                        () -> ThreadLocalRandom.current().nextLong(),
                        (what, cause) -> {
                            throw new AssertionError(what, cause);
                        },
                        any -> usableBytes.getAsLong(),
                        ProcessHandle.current().pid()));
        return new AmqpBroker(broker, port);
    }

    int port() {
        return port;
    }

    int grpcPort() {
        return broker.grpcPort();
    }

    ConnectionFactory clients() {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(port);
        factory.setAutomaticRecoveryEnabled(false);
        return factory;
    }

    @Override
    public void close() {
        broker.close();
    }
}
