package io.millrace.broker.tiered;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.admin.Backups;
import io.millrace.client.admin.Restore;
import io.millrace.objects.format.Lock;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.testing.FullStage;
import io.millrace.time.Time;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which restore points exist, how they are dated, and which records they have. */
@FullStage
@Timeout(240)
final class RestorePointChoiceTest {
    @TempDir
    Path directory;

    private StoredBackups store;

    @BeforeEach
    void createStore() {
        store = new StoredBackups(directory.resolve("store"));
    }

    private BackedUpBroker start(String name, String... settings) {
        return new BackedUpBroker(store, directory.resolve(name), settings);
    }

    @ParameterizedTest
    @ValueSource(longs = {-30, 30})
    void datesFollowACorrectedClockAndRetentionDoesNot(long wrongDays) {
        AtomicLong days = new AtomicLong(wrongDays);
        Time time = Time.of(() -> Instant.now().plus(Duration.ofDays(days.get())), System::nanoTime);
        try (BackedUpBroker broker = new BackedUpBroker(List.of(store), directory.resolve("data"), time)) {
            broker.send("orders", "a");
            broker.backups.create();
            days.set(0);
            broker.send("orders", "b");
            broker.backups.create();
            Instant beforeAccident = Instant.now();
            broker.client.admin().trimTopic("orders", Map.of(0, 2L));
            Backups.Status status = broker.backups.create();

            broker.restore(Restore.topic("orders", "copy").at(beforeAccident));

            assertThat(broker.read("copy")).containsExactly("a", "b");
            Repository repository = store.repository(status.repository());
            List<Long> times =
                    repository.manifests(0).map(repository::shardMillis).toList();
            assertThat(times).isSorted();
            assertThat(List.of(times.get(2) - times.get(0), status.lagMillis(), status.newestAgeMillis()))
                    .allMatch(millis -> millis < Duration.ofDays(1).toMillis());
        }
    }

    @Test
    void aTopicWhoseBackupWasTurnedOffKeepsItsEarlierRecords() {
        try (BackedUpBroker broker = start("data")) {
            broker.send("orders", "before");
            broker.backups.create();
            broker.set("orders", "backup", "off");
            broker.send("orders", "after");
            broker.backups.prune();

            Restore.Plan plan = broker.restore(Restore.topic("orders", "copy"));

            assertThat(plan.warnings()).singleElement().asString().contains("backup is off: copy");
            assertThat(plan.records()).isOne();
            assertThat(broker.read("copy")).containsExactly("before");
            broker.send("copy", "new");
            assertThat(broker.read("copy")).containsExactly("before", "new");
        }
    }

    @Test
    void aLockKeepsItsRestorePointButNotTheListOfLaterErasures() {
        try (BackedUpBroker broker = start("data")) {
            broker.send("orders", "a");
            Backups.Status status = broker.backups.create();
            Backups.RestorePoint locked = Objects.requireNonNull(status.newest());
            store.repository(status.repository())
                    .putLock(new Lock(new ObjectId(locked.number(), 1), "other", 0, "restore"));
            broker.client.admin().deleteTopic("orders");
            broker.backups.prune();
            Restore restore = Restore.topic("orders", "orders").at(locked.time());

            assertThatThrownBy(() -> broker.backups.plan(restore)).hasMessageContaining("may have been erased");
            broker.restore(restore.withErasedRecords());

            assertThat(broker.read("orders")).containsExactly("a");
        }
    }
}
