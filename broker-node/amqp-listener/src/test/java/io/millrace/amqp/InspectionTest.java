package io.millrace.amqp;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

final class InspectionTest extends InspectionCases {
    private static AmqpBroker broker;

    @BeforeAll
    static void start(@TempDir Path directory) {
        broker = AmqpBroker.start(directory);
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @Override
    AmqpBroker broker(int index) {
        return broker;
    }
}
