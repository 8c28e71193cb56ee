package io.millrace.it.recovery;

import static io.millrace.it.recovery.Records.PATIENCE;
import static io.millrace.it.recovery.Records.numbered;
import static io.millrace.it.recovery.Records.read;
import static io.millrace.it.recovery.Records.write;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.client.ClientConfig;
import io.millrace.client.Consumer;
import io.millrace.client.GroupDescription;
import io.millrace.client.GroupPosition;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.Replay;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import io.millrace.client.admin.Access;
import io.millrace.client.admin.Restore;
import io.millrace.error.ErrorCode;
import io.millrace.it.backup.BackupSteps;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.testing.Nightly;
import io.millrace.testing.Sampled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A secured cluster is lost and restored, without any option for safety. */
@Nightly
@Sampled
@Timeout(400)
final class DisasterDrillIT {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final byte[] KEY = "customer-4711".getBytes(UTF_8);

    /** The readers have stored this offset. The restore point ends 50 records earlier. */
    private static final long STORED_OFFSET = 151;

    @TempDir
    Path home;

    @Test
    void revocationsAndErasuresLastAndNoNewRecordIsSkipped() throws IOException {
        Path store = Files.createDirectory(home.resolve("store"));
        String stolen;
        try (ForkedCluster lost = start("lost", store);
                MillraceClient client = connect(lost, lost.credentials().token())) {
            stolen = fill(lost, client);
            client.access().deleteUser("eve");
            assertThat(client.admin().eraseKey("orders", KEY, progress -> {}).records())
                    .isOne();
            write(client, "orders", "lost", 50);
            lost.ids().forEach(lost::kill);
        }

        try (ForkedCluster cluster = start("new", store);
                MillraceClient client = connect(cluster, cluster.credentials().token())) {
            BackupSteps.restore(BackupSteps.awaitBackups(client), Restore.cluster());

            assertThat(client.access().users()).extracting(Access.User::name).doesNotContain("eve");
            assertThatThrownBy(() -> logIn(cluster, stolen))
                    .isInstanceOfSatisfying(
                            MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.UNAUTHENTICATED));
            assertThat(read(client, "orders")).isEqualTo(numbered("kept", 100));

            List<String> added = write(client, "orders", "new", 80);
            assertCounts(client);
            StoredOffsetReaders readers = new StoredOffsetReaders(cluster, home);
            assertThat(readers.kcat(STORED_OFFSET)).isEqualTo(added);
            assertThat(readers.read(STORED_OFFSET)).isEqualTo(added);
            assertThat(consume(client, 90)).startsWith("kept-90").endsWith(added.toArray(String[]::new));
        }
    }

    /** Returns the token of a user. The group has ten records left, and the last restore point has the key. */
    private static String fill(ForkedCluster cluster, MillraceClient client) {
        cluster.createTopic(NewTopic.of("orders", 1));
        var _ = client.access().createUser("eve", null, List.of(), true);
        String token =
                client.access().createToken("eve", "", Duration.ofDays(1)).token();
        try (Producer producer = client.newProducer()) {
            producer.send(ProducerRecord.of("orders", KEY, "address".getBytes(UTF_8)))
                    .join();
        }
        write(client, "orders", "kept", 100);
        try (Consumer consumer = client.newConsumer()) {
            consumer.replay(Replay.of("orders")
                    .partitions(ORDERS.partition())
                    .group("billing")
                    .follow());
            consumer.commit(Map.of(ORDERS, 91L));
        }
        var _ = client.queues().create("restored", "orders", false, QueueSettings.DEFAULT);
        var _ = BackupSteps.awaitBackups(client).create();
        return token;
    }

    private static void assertCounts(MillraceClient client) {
        assertThat(client.admin().describeTopic("orders").partitions().get(0).records())
                .isEqualTo(180);
        assertThat(client.groups().describe("billing").partitions())
                .extracting(GroupDescription.Partition::lagRecords)
                .containsExactly(90L);
        assertThat(client.admin().positions("billing", "orders"))
                .extracting(GroupPosition::lag)
                .containsExactly(OptionalLong.of(90));
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(List.of(ORDERS));
            consumer.seek(ORDERS, 91);
            assertThat(consumer.lag()).containsEntry(ORDERS, 90L);
        }
        var _ = client.queues().create("later", "orders", true, QueueSettings.DEFAULT);
        assertThat(pending(client, "restored")).isEqualTo(80);
        // The offset of the erased record counts until the queue has read it.
        assertThat(pending(client, "later")).isBetween(180L, 181L);
        assertThat(client.queues().purge("later", StartAt.end())).isBetween(180L, 181L);
    }

    private static long pending(MillraceClient client, String queue) {
        return client.queues().describe(queue).partitions().get(0).pending();
    }

    private static List<String> consume(MillraceClient client, int count) {
        List<String> values = new ArrayList<>();
        try (Consumer member = client.newConsumer()) {
            member.join("billing", StartAt.start(), "orders");
            await().atMost(PATIENCE).pollInSameThread().until(() -> {
                member.poll(Duration.ofMillis(100)).forEach(record -> values.add(Records.text(record.value())));
                return values.size() >= count;
            });
        }
        return values;
    }

    private ForkedCluster start(String name, Path store) {
        ForkedCluster cluster = ForkedCluster.in(home.resolve(name))
                .onLoopback()
                .secured()
                .withKafka()
                .settings("object-store.url=" + store, "backup.interval=1d", "storage.shards=1")
                .start();
        cluster.awaitHealthy();
        return cluster;
    }

    private static void logIn(ForkedCluster cluster, String token) {
        try (MillraceClient client = connect(cluster, token)) {
            var _ = client.access().whoAmI();
        }
    }

    private static MillraceClient connect(ForkedCluster cluster, String token) {
        return Millrace.connect(cluster.credentials()
                .login(ClientConfig.builder().bootstrap(cluster.bootstrap()))
                .token(token)
                .build());
    }
}
