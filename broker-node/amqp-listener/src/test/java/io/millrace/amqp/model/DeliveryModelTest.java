package io.millrace.amqp.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.AlsoNightly;
import io.millrace.testing.FullStage;
import io.millrace.testing.Seeds;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs queue delivery in a simulation, from the shard's rows to the AMQP channel, and compares it with a reference. */
class DeliveryModelTest {
    @Seeds(50)
    @AlsoNightly
    void deliveryKeepsItsInvariants(long seed) {
        var _ = Scenario.run(seed);
    }

    @Test
    void aLeaseThatAnElectionLostDoesNotDecideTheOrder() {
        assertThat(Scenario.summary(Scenario.failure(8107563420163874809L))).isEmpty();
    }

    @Seeds(3)
    void aSeedRepeatsExactly(long seed) {
        assertThat(Scenario.run(seed).trace()).isEqualTo(Scenario.run(seed).trace());
    }

    /** One test for all seeds keeps the report small. */
    @Test
    @FullStage
    void deliveryKeepsItsInvariantsOverManySeeds() {
        Stream<String> failures = LongStream.range(0, 300)
                .mapToObj(seed -> Map.entry(seed, Scenario.summary(Scenario.failure(seed))))
                .filter(result -> !result.getValue().isEmpty())
                .map(result -> "seed " + result.getKey() + ": " + result.getValue());
        assertThat(failures.limit(20))
                .as("for a trace, run deliveryKeepsItsInvariants with -Dmillrace.seed")
                .isEmpty();
    }
}
