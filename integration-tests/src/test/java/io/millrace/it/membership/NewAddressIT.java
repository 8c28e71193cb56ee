package io.millrace.it.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.NewTopic;
import io.millrace.client.admin.ClusterDescription;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.testing.Nightly;
import io.millrace.testing.Prerequisites;
import io.millrace.testing.Sampled;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Secured brokers get new IP addresses, and their clients keep running. */
@Nightly
@Sampled
@Timeout(900)
final class NewAddressIT {
    private static final String TOPIC = "flights";

    @Test
    void aSecuredClusterAndItsClientsContinueWhenAllBrokersMove(@TempDir Path directory) throws Exception {
        try (ForkedCluster cluster = ForkedCluster.in(directory)
                .movable()
                .secured()
                .withKafka()
                .settings("storage.shards=1")
                .start()) {
            Prerequisites.require(cluster.network().hasFaults(), "Network namespaces need root and the ip command");
            cluster.awaitHealthy();
            cluster.createTopic(NewTopic.of(TOPIC, 1));
            Properties kafka = new Properties();
            kafka.putAll(cluster.credentials().kafkaProperties());
            kafka.put("bootstrap.servers", cluster.kafkaBootstrap());
            try (Producer<String, String> producer =
                    new KafkaProducer<>(kafka, new StringSerializer(), new StringSerializer())) {
                assertThat(send(producer)).isZero();

                cluster.ids().forEach(cluster::kill);
                cluster.ids().forEach(cluster::changeAddress);
                cluster.ids().forEach(cluster::restart);
                cluster.awaitWhole();

                assertThat(send(producer)).isOne();
            }
            List<String> hosts =
                    cluster.ids().stream().map(cluster.network()::spareHost).toList();
            try (Admin admin = Admin.create(kafka)) {
                await().atMost(Duration.ofMinutes(1))
                        .ignoreExceptionsMatching(Failures::isRetriable)
                        .untilAsserted(() -> {
                            assertThat(cluster.admin().describeCluster().brokers())
                                    .extracting(ClusterDescription.Broker::host)
                                    .containsExactlyElementsOf(hosts);
                            assertThat(admin.describeCluster().nodes().get())
                                    .extracting(Node::host)
                                    .containsExactlyInAnyOrderElementsOf(hosts);
                        });
            }
        }
    }

    private static long send(Producer<String, String> producer) throws InterruptedException, ExecutionException {
        return producer.send(new ProducerRecord<>(TOPIC, "LH400")).get().offset();
    }
}
