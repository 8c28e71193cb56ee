package io.millrace.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.TestCluster;
import io.millrace.client.ErasureReceipt;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.testing.ByteSearch;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Erases a key while one of its three replicas is offline. */
@FullStage
@Timeout(600)
final class OfflineErasureTest {
    private static final String TOPIC = "customers";
    private static final String KEY = "erased-key";

    @Test
    void reportsTheOfflineReplicaAndErasesItAfterItsReturn(@TempDir Path directory) {
        byte[] key = KEY.getBytes(UTF_8);
        try (TestCluster cluster = TestCluster.start(directory, 3);
                MillraceClient client =
                        Millrace.connect("127.0.0.1:" + cluster.broker(1).port("grpc"))) {
            cluster.createTopic(1, TOPIC, 1);
            try (Producer producer = client.newProducer()) {
                producer.send(ProducerRecord.of(TOPIC, key, key)).join();
            }
            await().atMost(Duration.ofMinutes(1))
                    .until(() ->
                            !ByteSearch.filesWith(cluster.directory(3), KEY).isEmpty());
            cluster.stop(3);

            ErasureReceipt receipt = client.admin().eraseKey(TOPIC, key, progress -> {});

            assertThat(receipt.replicas())
                    .extracting(ErasureReceipt.Replica::problem)
                    .satisfiesExactly(
                            first -> assertThat(first).isEmpty(),
                            second -> assertThat(second).isEmpty(),
                            third -> assertThat(third).contains("unreachable"));
            assertThat(ByteSearch.filesWith(cluster.directory(1), KEY)).isEmpty();
            assertThat(ByteSearch.filesWith(cluster.directory(2), KEY)).isEmpty();

            cluster.start(3);
            cluster.awaitReady();
            try (Producer producer = client.newProducer()) {
                await().atMost(Duration.ofMinutes(4))
                        .pollInterval(Duration.ofSeconds(1))
                        .untilAsserted(() -> {
                            producer.send(ProducerRecord.of(TOPIC, new byte[1])).join();
                            assertThat(ByteSearch.filesWith(cluster.directory(3), KEY))
                                    .isEmpty();
                        });
            }

            assertThat(client.admin().eraseKey(TOPIC, key, progress -> {}).replicas())
                    .extracting(ErasureReceipt.Replica::problem)
                    .containsExactly("", "", "");
        }
    }
}
