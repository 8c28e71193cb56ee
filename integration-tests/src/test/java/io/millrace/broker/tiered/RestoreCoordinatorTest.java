package io.millrace.broker.tiered;

import static io.millrace.broker.tiered.StoredBackups.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Restore;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.objects.fixture.FaultyStore.Operation;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullStage
class RestoreCoordinatorTest {
    private static final String RECORD = "the only order";

    /** The restore has verified the packs, and can still read the snapshots, so no later step would notice the loss. */
    @Test
    void failsIfTheRecordsWereCollectedBeforeItsLockArrived(@TempDir Path directory) {
        StoredBackups store = new StoredBackups(directory.resolve("store"));
        try (TestBroker source = store.start(directory.resolve("source"), "storage.shards=1");
                MillraceClient owner = connect(source)) {
            source.createTopic("orders", 1);
            StoredBackups.publish(source, "orders", "key", RECORD);
            String repository = owner.admin().backups().create().repository();
            assertThat(store.hasInPacks(repository, RECORD)).isTrue();

            try (TestBroker target = store.start(directory.resolve("target"), "storage.shards=1");
                    MillraceClient client = connect(target)) {
                FaultyStore.Rule lock = store.faults.hold(Operation.PUT, "/locks/");
                var restore = inBackground(
                        () -> client.admin().backups().restore(Restore.cluster(), plan -> {}, progress -> {}));
                await().until(() -> lock.hits() > 0);

                FaultyStore.Rule snapshots = store.faults.hold(Operation.DELETE, "/snapshots/");
                owner.admin().deleteTopic("orders");
                var prune = inBackground(() -> owner.admin().backups().prune());
                await().until(() -> !store.hasInPacks(repository, RECORD));
                lock.end();
                Restore.Progress end = restore.join();
                snapshots.end();
                prune.join();

                assertThat(end.state()).as("a restore whose records are gone").isEqualTo(Restore.State.FAILED);
                assertThat(end.error()).contains("has expired meanwhile");
                assertThat(target.broker.core().metadata().image().topics().all())
                        .isEmpty();
            } finally {
                store.faults.heal();
            }
        }
    }

    private static <T> CompletableFuture<T> inBackground(Supplier<T> call) {
        return CompletableFuture.supplyAsync(call, task -> new Thread(task).start())
                .orTimeout(2, TimeUnit.MINUTES);
    }

    private static MillraceClient connect(TestBroker broker) {
        MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
        RestoreClusterTest.awaitActive(client);
        return client;
    }
}
