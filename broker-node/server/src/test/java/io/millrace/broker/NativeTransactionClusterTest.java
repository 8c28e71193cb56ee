package io.millrace.broker;

import static io.millrace.broker.fixture.TextRecords.committed;
import static io.millrace.broker.fixture.TextRecords.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.TestCluster;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.TransactionAbortedException;
import io.millrace.client.TransactionAdmin;
import io.millrace.client.Transactions;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@FullStage
@Timeout(300)
final class NativeTransactionClusterTest {
    @Test
    void writesToAllLeadersDirectlyAndThroughAnyBroker(@TempDir Path directory) {
        try (TestCluster cluster = TestCluster.start(directory, 3, "storage.shards=3")) {
            cluster.awaitLeadersInPlace();
            for (int broker : cluster.ids()) {
                try (MillraceClient client = Millrace.connect(ClientConfig.builder()
                        .bootstrap("127.0.0.1:" + cluster.broker(broker).broker.grpcPort())
                        .forward(broker > 1)
                        .build())) {
                    write(client, "topic-" + broker);
                }
            }
        }
    }

    private static void write(MillraceClient client, String topic) {
        client.admin().createTopicIfAbsent(NewTopic.of(topic, 3));
        Transactions transactions = client.transactions("id", Duration.ofMinutes(5));
        ConditionFactory soon = await().atMost(Duration.ofMinutes(1)).pollInSameThread();
        soon.ignoreException(TransactionAbortedException.class)
                .untilAsserted(() -> transactions.run(tx -> {
                    IntStream.range(0, 3)
                            .forEach(number ->
                                    tx.send(record(topic, "v" + number).toPartition(number)));
                    tx.flush();
                    assertThat(client.transactionAdmin().list(List.of(topic)).transactions())
                            .extracting(TransactionAdmin.Summary::partitions)
                            .containsExactly(3);
                }));
        soon.untilAsserted(() -> assertThat(committed(client, topic)).containsExactlyInAnyOrder("v0", "v1", "v2"));
    }
}
