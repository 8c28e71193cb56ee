package io.millrace.broker.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.Seeds;
import java.nio.file.Path;
import java.util.SplittableRandom;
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
}
