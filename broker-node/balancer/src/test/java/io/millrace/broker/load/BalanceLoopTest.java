package io.millrace.broker.load;

import io.millrace.broker.balance.ShardCount;
import io.millrace.broker.balance.Timing;
import io.millrace.broker.controller.ElectedMetadata;
import io.millrace.broker.controller.ElectedMetadata.Successor;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.replica.ScaleEntries;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.ops.ClusterHealth;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class BalanceLoopTest {
    private record NoBrokerResponds() implements ClusterHealth {
        @Override
        public View look() {
            return new View(true, Set.of(), Map.of(), List.of(), List.of());
        }

        @Override
        public View glance() {
            return look();
        }
    }

    @ParameterizedTest
    @EnumSource
    void aDeposedLeaderRemovesNoShard(Successor successor, @TempDir Path directory) {
        try (ElectedMetadata metadata = new ElectedMetadata(directory, 2, Formats.OLDEST)) {
            ScaleEntries scale = metadata.admin().scale();
            scale.addShard(2, List.of(2));
            scale.activateShard(2);
            scale.retireShard(2);
            LoadSurvey survey = new LoadSurvey(Router.standalone(() -> ClusterImage.EMPTY, () -> 0));

            metadata.assertWritesOnlyInItsTerm(
                    successor,
                    term -> new BalanceLoop(
                            term, new NoBrokerResponds(), survey, new ShardCount(1, 1), new Timing(1_000), loads -> {}),
                    BalanceLoop::tick,
                    image -> !image.shards().containsKey(2));
        }
    }
}
