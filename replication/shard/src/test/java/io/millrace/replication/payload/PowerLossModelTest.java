package io.millrace.replication.payload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import io.millrace.testing.TestSize;

/** Runs {@link PowerLossModel}. The large size runs 5,000 histories. */
@AlsoNightly
class PowerLossModelTest {
    @Seeds(50)
    void aPowerFailureLosesNoAcknowledgedEntryAndQuarantinesNoReplica(long seed) {
        int histories = TestSize.of(4, 100);
        for (int history = 0; history < histories; history++) {
            assertThat(PowerLossModel.failure(100 * seed + history))
                    .as("history %d", history)
                    .isEmpty();
        }
    }
}
