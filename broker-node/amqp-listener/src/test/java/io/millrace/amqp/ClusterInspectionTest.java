package io.millrace.amqp;

import io.millrace.broker.fixture.TestCluster;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/** The operator and the AMQP client use different brokers, so at least one of them is not at a queue's leader. */
@FullStage
final class ClusterInspectionTest extends InspectionCases {
    private static TestCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.start(directory, 3, AmqpBroker.withListener());
        cluster.awaitLeadersInPlace();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Override
    AmqpBroker broker(int index) {
        return new AmqpBroker(cluster.broker(cluster.ids().get(index)));
    }
}
