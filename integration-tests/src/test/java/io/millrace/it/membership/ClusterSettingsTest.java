package io.millrace.it.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.PreferredLeaders;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.PartitionDescription;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.it.cluster.CliTool;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The three brokers of a cluster restart with a default retention of one second, one after the other. */
@FullStage
@Timeout(300)
final class ClusterSettingsTest {
    private static final String SHORT = "defaults.retention-time=1s";
    private static final String METRIC = "millrace_setting_differs{setting=\"defaults.retention-time\"}";
    private static final ConditionFactory SOON = await().atMost(Duration.ofSeconds(45));

    @Test
    void aLowerRetentionAppliesOnlyWhenAllBrokersHaveIt(@TempDir Path directory) {
        try (TestCluster cluster = TestCluster.start(directory.resolve("cluster"), 3)) {
            try (MillraceClient client = Millrace.connect(address(cluster.broker(1)))) {
                write(client, NewTopic.of("kept", 3));
            }

            restart(cluster, 3);
            PreferredLeaders.elect(cluster);
            TestBroker mistyped = cluster.broker(3);
            SOON.until(() -> !mistyped.broker.core().settings().differences().isEmpty());
            try (MillraceClient client = Millrace.connect(address(mistyped))) {
                // When these later records have expired, the earlier ones are old enough too.
                write(client, NewTopic.of("later", 3).configuredBy(Map.of("retention.millis", "2000")));
                awaitExpiry(client, "later");
                assertThat(partitions(client, "kept"))
                        .anyMatch(partition -> partition.leader() == 3)
                        .allMatch(partition -> partition.logStart() == 0 && partition.logEnd() == 1);
                assertThat(client.admin().describeCluster().problems()).isEmpty();
            }
            assertThat(mistyped.metric(METRIC)).isOne();
            assertThat(CliTool.in(directory, address(mistyped)).run("doctor").lines())
                    .filteredOn(line -> line.contains("defaults.retention-time"))
                    .singleElement()
                    .asString()
                    .startsWith("warning")
                    .contains("on brokers 1, 2", "'1s' on broker 3");

            restart(cluster, 1);
            restart(cluster, 2);
            try (MillraceClient client = Millrace.connect(address(mistyped))) {
                awaitExpiry(client, "kept");
            }
            SOON.until(() -> mistyped.metric(METRIC) == 0);
        }
    }

    private static void restart(TestCluster cluster, int broker) {
        cluster.stop(broker);
        cluster.start(broker, SHORT);
        cluster.awaitReady();
    }

    private static String address(TestBroker broker) {
        return "127.0.0.1:" + broker.broker.grpcPort();
    }

    private static void write(MillraceClient client, NewTopic topic) {
        client.admin().createTopic(topic);
        try (Producer producer = client.newProducer()) {
            for (int partition = 0; partition < topic.partitions(); partition++) {
                producer.send(ProducerRecord.of(topic.name(), new byte[1]).toPartition(partition))
                        .join();
            }
        }
    }

    private static List<PartitionDescription> partitions(MillraceClient client, String topic) {
        return client.admin().describeTopic(topic).partitions();
    }

    private static void awaitExpiry(MillraceClient client, String topic) {
        SOON.untilAsserted(
                () -> assertThat(partitions(client, topic)).allMatch(partition -> partition.logStart() == 1));
    }
}
