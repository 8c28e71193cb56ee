package io.millrace.broker.process;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class CpuPressureTest {
    private static final CpuPressure BUSY = CpuPressure.INITIAL;
    private static final CpuPressure CALM = new CpuPressure(false, 0);

    @Test
    void twoHighSamplesInARowBeginIt() {
        assertThat(CALM.after(1).after(0.3).after(1).isBusy()).isFalse();
        assertThat(CALM.after(0.8).after(0.8)).isEqualTo(BUSY);
    }

    @Test
    void tenLowSamplesInARowEndIt() {
        assertThat(after(BUSY, 9, 0.1).after(0.7).after(0.1).isBusy()).isTrue();
        assertThat(after(BUSY, 10, 0.1)).isEqualTo(CALM);
    }

    @Test
    void aUsageBetweenTheThresholdsKeepsEitherState() {
        assertThat(after(BUSY, 100, 0.65)).isEqualTo(BUSY);
        assertThat(after(CALM, 100, 0.65)).isEqualTo(CALM);
    }

    private static CpuPressure after(CpuPressure start, int samples, double usage) {
        return samples == 0 ? start : after(start.after(usage), samples - 1, usage);
    }
}
