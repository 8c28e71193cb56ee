package io.millrace.tiered.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import io.millrace.tiered.model.BackupModel.Progress;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class BackupModelTest {
    @Seeds(20)
    @AlsoNightly
    void backupsKeepTheirInvariants(long seed) {
        var _ = BackupModel.run(seed);
    }

    @Seeds(12)
    @AlsoNightly
    void collectionsDeleteNothingThatIsNeeded(long seed) {
        var _ = CollectionModel.run(seed);
    }

    @ParameterizedTest
    @EnumSource
    void aRaceDeletesNothingThatIsNeeded(Races.Race race) {
        var _ = CollectionModel.run(0, race, 0);
    }

    @Test
    void collectionsMakeProgressThatDependsOnlyOnTheSeed() {
        List<CollectionModel.Progress> runs =
                LongStream.range(0, 6).mapToObj(CollectionModel::run).toList();

        assertThat(runs)
                .anyMatch(run -> run.deletedPacks() > 10)
                .anyMatch(run -> run.freedBytes() > 0)
                .anyMatch(run -> run.restores() > 5);
        assertThat(CollectionModel.run(0)).isEqualTo(runs.get(0));
    }

    @Test
    void theModelMakesProgress() {
        List<Progress> runs = LongStream.range(0, 20).mapToObj(BackupModel::run).toList();
        assertThat(runs.stream().mapToInt(Progress::restorePoints).sum()).isGreaterThan(20);
        assertThat(runs.stream().mapToInt(Progress::moves).sum()).isGreaterThan(5);
        assertThat(runs.stream().mapToInt(Progress::recalls).sum()).isGreaterThan(20);
        assertThat(runs.stream().mapToInt(Progress::blockChanges).sum()).isGreaterThan(500);
        assertThat(runs.stream().mapToInt(Progress::deletedPacks).sum()).isGreaterThan(20);
        assertThat(runs.stream().mapToInt(Progress::failedRequests).sum()).isGreaterThan(100);
        assertThat(runs).anyMatch(Progress::wasFenced).anyMatch(Progress::wasCloneFenced);
        assertThat(BackupModel.run(0)).isEqualTo(runs.get(0));
    }
}
