package io.millrace.it.faults.testbed;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class EffectsTest {
    private final Effects effects = new Effects();

    @Test
    void anEffectCountsOnlyInTheRoundOfItsFault() {
        AtomicBoolean isDetected = new AtomicBoolean();
        effects.add("Kill");
        effects.add("BitFlips").hasEffectIf(isDetected::get);
        effects.endRound();
        assertThat(effects.describe("Kill")).isEqualTo("EFFECTIVE Kill: 1 of 1 times");
        assertThat(effects.describe("BitFlips")).isEqualTo("NO EFFECT BitFlips: 0 of 1 times");
        assertThat(effects.describe("FullDisk")).isEqualTo("NOT DRAWN FullDisk");

        effects.add("BitFlips").hasEffectIf(isDetected::get);
        isDetected.set(true);
        effects.endRound();
        assertThat(effects.describe("BitFlips")).isEqualTo("EFFECTIVE BitFlips: 1 of 2 times");
    }
}
