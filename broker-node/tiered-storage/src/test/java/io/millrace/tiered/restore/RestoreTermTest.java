package io.millrace.tiered.restore;

import io.millrace.broker.controller.ElectedMetadata;
import io.millrace.broker.controller.ElectedMetadata.Successor;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.replica.RestoreEntries;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.replication.state.Retention;
import io.millrace.tiered.repository.Repositories;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RestoreTermTest {
    private static final UUID REPOSITORY = new UUID(3, 3);

    /** The repository has no restore point, so the coordinator decides that the restore has failed. */
    @ParameterizedTest
    @EnumSource
    @SuppressWarnings("NullAway") // the restore sends no command to a shard
    void aDeposedLeaderDoesNotEndTheRestore(Successor successor, @TempDir Path directory, @TempDir Path store) {
        try (ElectedMetadata metadata = new ElectedMetadata(directory, 1, Formats.OLDEST)) {
            Repositories repositories = new Repositories(new DirectoryStore(store), "file:///store", metadata::image);
            repositories.get(REPOSITORY).create("source");
            RestoreEntries entries = new RestoreEntries(metadata.admin(), IdBytes.of(new UUID(4, 4)));
            entries.begin(
                    RestoreRow.newBuilder()
                            .setId(entries.id())
                            .setRepository(IdBytes.of(REPOSITORY))
                            .setBackup(7)
                            .build(),
                    List.of(REPOSITORY));

            metadata.assertWritesOnlyInItsTerm(
                    successor,
                    term -> new RestoreCoordinator(
                            term, null, repositories, new TopicConfigs(1 << 20, Retention.FOREVER), () -> 0, () -> 0),
                    RestoreCoordinator::tick,
                    image -> image.backups().restore().getState() == RestoreRow.State.FAILED);
        }
    }
}
