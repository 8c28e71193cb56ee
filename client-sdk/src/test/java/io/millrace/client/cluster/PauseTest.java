package io.millrace.client.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.time.Backoff;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PauseTest {
    private final Backoff backoff = new Backoff(100, 1000);
    private final Pause pause = new Pause();

    @Test
    void lastsUntilItsEndAndIsThenOver() {
        assertThat(pause.lasts(0)).isFalse();
        pause.begin(backoff, new Random(1), 1_000);
        assertThat(pause.untilNanos()).isBetween(1_050L, 1_100L);
        assertThat(pause.lasts(1_049)).isTrue();
        assertThat(pause.lasts(pause.untilNanos())).isFalse();
        assertThat(pause.lasts(1_000)).as("it was looked at when it was over").isFalse();
    }

    @Test
    void growsWithFailuresInARowAlone() {
        Random random = new Random(1);
        pause.begin(backoff, random, 0);
        pause.begin(backoff, random, 0);
        pause.begin(backoff, random, 0);
        assertThat(pause.untilNanos()).isBetween(200L, 400L);
        pause.succeeded();
        assertThat(pause.lasts(0)).isTrue();
        pause.begin(backoff, random, 0);
        assertThat(pause.untilNanos()).isBetween(50L, 100L);
    }
}
