package io.millrace.broker.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.access.Caller;
import io.millrace.broker.fetch.Fetches.StartPoint;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.testing.Seeds;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PositionsModelTest {
    @Seeds(100)
    void lagAndResetsAgreeWithWhatTheNextReaderGets(long seed, @TempDir Path directory) {
        try (OneShard broker = new OneShard(directory)) {
            PositionsModel model = new PositionsModel(broker, new SplittableRandom(seed));
            for (int step = 0; step < 120; step++) {
                model.step();
                model.check();
            }
            assertThat(model.checkedPositions()).isPositive();
        }
    }

    @Test
    void aFirstClaimIsRetriedUntilAnAddedPartitionExists(@TempDir Path directory) {
        try (OneShard broker = new OneShard(directory)) {
            broker.announcePartition();
            var parts = List.of(new Positions.ClaimPart("t", 0, 0));
            assertThat(broker.groups
                            .positions()
                            .claim(Caller.BROKER, "g", new UUID(7, 7), new StartPoint.AtEnd(), parts, broker.deadline))
                    .singleElement()
                    .isInstanceOfSatisfying(
                            Positions.Answer.Failed.class,
                            failed -> assertThat(failed.fault().code()).isEqualTo(ErrorCode.TOPIC_NOT_READY));
        }
    }

    @Test
    void aResetOfAllTopicsFailsIfOneMayBeHiddenInASilentShard() {
        Fault down = Fault.of(ErrorCode.SHARD_UNAVAILABLE, "shard/1", "The shard has no leader.");
        var found = new PositionSurvey.Found(OneShard.image(2, List.of()), List.of(), Map.of(OneShard.SHARD, down));

        found.requireAllTopics(Namespace.DEFAULT, Set.of(OneShard.PARTITION.topic()));
        assertThatThrownBy(() -> found.requireAllTopics(Namespace.DEFAULT, Set.of()))
                .isInstanceOfSatisfying(
                        FaultException.class, e -> assertThat(e.fault()).isEqualTo(down));
    }
}
