package io.millrace.it.backup;

import static io.millrace.it.backup.BackupSteps.puts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.admin.Backups;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Object stores charge for each request, so backups must need few of them. */
@Nightly
@Timeout(300)
final class BackupRequestsIT {
    private static final int PARTITIONS = TestSize.of(200, 1_000);

    /** The blocks of sixteen backups are merged, and the mean must include that. */
    private static final int BACKUPS = 20;

    @Test
    void requestsDoNotGrowWithPartitions(@TempDir Path directory) throws IOException {
        try (TestStore store = new TestStore(TestStore.Kind.DIRECTORY, directory);
                ForkedBroker broker = ForkedBroker.in(directory.resolve("broker"))
                        .with(store.options("backup.interval=1d", "storage.shards=3"))
                        .start();
                MillraceClient client = Millrace.connect(broker.bootstrap())) {
            Backups backups = BackupSteps.awaitBackups(client);
            client.admin().createTopic(NewTopic.of("wide", PARTITIONS));
            double before = puts(broker);
            for (int round = 0; round < BACKUPS; round++) {
                BackupSteps.fill(client, "wide", PARTITIONS, PARTITIONS, 100);
                backups.create();
            }
            assertThat((puts(broker) - before) / BACKUPS).isPositive().isLessThanOrEqualTo(15);
        }
    }

    @Test
    void anIdleClusterWritesNothing(@TempDir Path directory) throws IOException {
        try (TestStore store = new TestStore(TestStore.Kind.DIRECTORY, directory);
                ForkedBroker broker = ForkedBroker.in(directory.resolve("broker"))
                        .with(store.options("backup.interval=200ms"))
                        .start();
                MillraceClient client = Millrace.connect(broker.bootstrap())) {
            client.admin().createTopic(NewTopic.of("idle", 10));
            BackupSteps.fill(client, "idle", 10, 10, 100);
            BackupSteps.awaitBackups(client).create();
            double[] last = {0};
            await().atMost(Duration.ofMinutes(1)).during(Duration.ofSeconds(5)).until(() -> {
                double before = last[0];
                last[0] = puts(broker);
                return last[0] == before && before > 0;
            });
        }
    }
}
