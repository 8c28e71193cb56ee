package io.millrace.mirror.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.AlsoNightly;
import io.millrace.testing.FullStage;
import io.millrace.testing.Seeds;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class MirrorModelTest {
    @Seeds(4)
    @AlsoNightly
    void aPartitionKeepsItsInvariantsThroughPromotionsAndFailbacks(long seed) {
        assertThat(MirrorModel.failure(seed)).isEmpty();
    }

    @Seeds(1)
    @FullStage
    void aSeedRepeatsExactly(long seed) {
        assertThat(trace(seed)).isEqualTo(trace(seed));
    }

    private static String trace(long seed) {
        MirrorModel model = new MirrorModel(seed);
        var _ = model.run();
        return model.simulation.trace();
    }

    @Test
    @FullStage
    void theModelReachesFailbacks() {
        assertThat(LongStream.range(0, 5)
                        .map(seed -> new MirrorModel(seed).run())
                        .sum())
                .isGreaterThan(5);
    }
}
