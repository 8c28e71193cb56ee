package io.millrace.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class CpuTimeTest {
    @Test
    void addsTheTimesOfAProcessAndOfItsEndedChildren() {
        String stat = "42 (a (b) c) S 1 42 42 0 -1 4194304 900 800 7 6 1000 200 30 4 20 0 1 0 5555 0";

        assertThat(CpuTime.parse(stat)).isEqualTo(Duration.ofMillis(12_340));
    }
}
