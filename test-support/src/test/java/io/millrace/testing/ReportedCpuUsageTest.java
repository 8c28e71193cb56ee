package io.millrace.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReportedCpuUsageTest {
    @Test
    void eachRunAndEachClassMeetsBusyAndIdleCpus() {
        assertThat(IntStream.range(0, 20).mapToDouble(i -> ReportedCpuUsage.of(null, "Test" + i)))
                .containsOnly(0.0, 1.0);
        assertThat(IntStream.range(0, 20).mapToDouble(i -> ReportedCpuUsage.of("commit" + i, "Test")))
                .containsOnly(0.0, 1.0);
    }

    @Test
    void appliesToTheRunningClass() {
        assertThat(ReportedCpuUsage.get()).isEqualTo((double)
                ReportedCpuUsage.of(CommitSeeds.commit(), getClass().getName()));
    }
}
