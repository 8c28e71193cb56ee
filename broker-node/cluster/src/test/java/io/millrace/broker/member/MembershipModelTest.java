package io.millrace.broker.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.AlsoNightly;
import io.millrace.testing.FullStage;
import io.millrace.testing.Seeds;

final class MembershipModelTest {
    @Seeds(8)
    @AlsoNightly
    void brokersFormOneClusterAndFindItAgain(long seed) {
        assertThat(MembershipModel.failure(seed)).isEmpty();
    }

    @Seeds(1)
    @FullStage
    void aSeedRepeatsExactly(long seed) {
        assertThat(trace(seed)).isEqualTo(trace(seed));
    }

    private static String trace(long seed) {
        MembershipModel model = new MembershipModel(seed);
        model.run();
        return model.simulation.trace();
    }
}
