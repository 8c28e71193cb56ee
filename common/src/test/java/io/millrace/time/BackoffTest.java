package io.millrace.time;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BackoffTest {
    private final Backoff backoff = new Backoff(100, 1_000);

    @Test
    void doublesUpToTheMaximum() {
        assertThat(IntStream.rangeClosed(1, 6).mapToLong(backoff::nanos))
                .containsExactly(100L, 200L, 400L, 800L, 1_000L, 1_000L);
        assertThat(LongStream.iterate(0, backoff::after).limit(7))
                .containsExactly(0L, 100L, 200L, 400L, 800L, 1_000L, 1_000L);
    }

    @Test
    void staysAtTheMaximumWhereDoublingWouldOverflow() {
        Backoff slow = Backoff.of(Duration.ofHours(1), Duration.ofDays(1));
        assertThat(IntStream.rangeClosed(6, 200).mapToLong(slow::nanos)).containsOnly(slow.longestNanos());
        assertThat(slow.nanos(Integer.MAX_VALUE)).isEqualTo(slow.longestNanos());
        assertThat(slow.after(Long.MAX_VALUE)).isEqualTo(slow.longestNanos());
    }

    @Test
    void jitterShortensAPauseByAtMostAHalf() {
        Random random = new Random(1);
        assertThat(LongStream.generate(() -> backoff.nanos(3, random))
                        .limit(1_000)
                        .distinct())
                .hasSizeGreaterThan(100)
                .allSatisfy(pause -> assertThat(pause).isBetween(200L, 400L));
    }
}
