package io.millrace.amqp;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/** Starts a broker with default settings for each test class. The classes of one process run one after the other. */
abstract class BrokerFixture {
    static AmqpBroker broker;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        broker = AmqpBroker.start(directory);
    }

    @AfterAll
    static void stop() {
        broker.close();
    }
}
