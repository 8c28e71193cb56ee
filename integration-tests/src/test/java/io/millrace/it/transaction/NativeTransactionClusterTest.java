package io.millrace.it.transaction;

import static io.millrace.broker.fixture.TextRecords.committed;
import static io.millrace.broker.fixture.TextRecords.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.produce.PlainRecords;
import io.millrace.broker.transaction.TransactionWrite;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.TransactionAbortedException;
import io.millrace.client.TransactionAdmin;
import io.millrace.client.Transactions;
import io.millrace.error.ErrorCode;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.testing.FullStage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@FullStage
@Timeout(300)
final class NativeTransactionClusterTest {
    @Test
    void writesToAllLeadersDirectlyAndThroughAnyBroker(
            @Shared TestCluster cluster, @UniqueName String id, @UniqueName String moving) {
        for (int broker : cluster.ids()) {
            try (MillraceClient client = Millrace.connect(ClientConfig.builder()
                    .bootstrap("127.0.0.1:" + cluster.broker(broker).broker.grpcPort())
                    .forward(broker > 1)
                    .build())) {
                write(client, id, "topic-" + broker);
            }
        }
        await("a commit that no election disturbs")
                .atMost(Duration.ofMinutes(2))
                .pollInSameThread()
                .ignoreExceptionsMatching(Failures.retriableOr(ErrorCode.TRANSACTION_ABORTED))
                .untilAsserted(() -> commitAfterTheSlotHasMoved(cluster, moving));
    }

    /** The content of a write is taken after the coordinator has accepted it. */
    private static void commitAfterTheSlotHasMoved(TestCluster cluster, String moving) {
        Partitions routes = cluster.broker(1).broker.core().partitions();
        TestBroker former = cluster.broker(
                routes.leader(routes.home(Caller.BROKER.qualify(moving))).broker());
        Core core = former.broker.core();
        try (MillraceClient client = Millrace.connect("127.0.0.1:" + former.broker.grpcPort())) {
            client.admin().createTopicIfAbsent(NewTopic.of("moved", 1));
            ProducerEpoch producer = core.transactions()
                    .init(Caller.BROKER, moving, ProducerEpoch.NONE, 300_000)
                    .join();
            Supplier<TransactionWrite> content = () -> {
                new Reassigner(former).moveSlot(moving);
                var record = new PlainRecords.Plain(null, new byte[] {'v'}, List.of(), null, 0);
                return new TransactionWrite(Map.of("moved", List.of(record)), "", List.of(), List.of());
            };
            long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();

            ProducerEpoch next = core.nativeTransactions()
                    .write(Caller.BROKER, moving, producer, content, true, deadline)
                    .join();

            assertThat(next.epoch()).isGreaterThan(producer.epoch());
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(committed(client, "moved")).contains("v"));
        }
    }

    private static void write(MillraceClient client, String id, String topic) {
        client.admin().createTopicIfAbsent(NewTopic.of(topic, 3));
        Transactions transactions = client.transactions(id, Duration.ofMinutes(5));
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
