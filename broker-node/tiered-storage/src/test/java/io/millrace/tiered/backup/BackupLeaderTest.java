package io.millrace.tiered.backup;

import io.millrace.broker.controller.ElectedMetadata;
import io.millrace.broker.controller.ElectedMetadata.Successor;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.replication.state.Retention;
import io.millrace.tiered.repository.OverlappedReads;
import io.millrace.tiered.repository.Repositories;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class BackupLeaderTest {
    @ParameterizedTest
    @EnumSource
    void aDeposedLeaderDoesNotChooseTheRepository(Successor successor, @TempDir Path directory, @TempDir Path store) {
        try (ElectedMetadata metadata = new ElectedMetadata(directory, 1, Formats.OLDEST)) {
            Repositories repositories = new Repositories(new DirectoryStore(store), "file:///store", metadata::image);
            new StoreRegistration(1, metadata.admin(), repositories).register();
            BackupServices services = new BackupServices(
                    repositories,
                    OverlappedReads.NONE,
                    Router.standalone(() -> ClusterImage.EMPTY, () -> 0),
                    Duration.ofMinutes(1),
                    () -> Duration.ofDays(1),
                    () -> Duration.ofDays(1),
                    new TopicConfigs(1 << 20, Retention.FOREVER),
                    Duration.ofHours(1),
                    Duration.ZERO,
                    new Random(1),
                    () -> 0,
                    InstantSource.system());

            metadata.assertWritesOnlyInItsTerm(
                    successor,
                    term -> new BackupLeader(services, term),
                    BackupLeader::backUpIfDue,
                    image -> image.backups().current() == 1);
        }
    }
}
