package io.millrace.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.testing.Seeds;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuantitiesTest {
    @ParameterizedTest
    @CsvSource({
        "4096,     4096",
        "0,        0",
        "17B,      17",
        "10MB,     10000000",
        "10 MiB,   10485760",
        "64kib,    65536",
        "1.5GiB,   1610612736",
        "2TB,      2000000000000",
        "8Gi,      8589934592",
        "9223372036854775807, 9223372036854775807"
    })
    void readsSizes(String text, long bytes) {
        assertThat(Sizes.parse(text)).isEqualTo(bytes);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "10M                  | is ambiguous: use MiB for powers of 1024, MB for powers of 1000",
                "10 parsecs           | unknown unit",
                "-1                   | is not a size",
                "1_000                | is not a size",
                "''                   | is not a size",
                "0.3KiB               | is not a whole number of bytes",
                "9000000TiB           | exceeds the maximum size",
                "9223372036854775808  | exceeds the maximum size"
            })
    void refusesSizesWithTheCause(String text, String message) {
        assertThatThrownBy(() -> Sizes.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource({
        "250ms,          PT0.25S",
        "90s,            PT90S",
        "1h30m,          PT1H30M",
        "1 h 30 min,     PT1H30M",
        "1.5H,           PT1H30M",
        "7d,             PT168H",
        "2w,             PT336H",
        "1d12h5s,        PT36H5S",
        "0s,             PT0S"
    })
    void readsDurations(String text, Duration expected) {
        assertThat(Durations.parse(text)).isEqualTo(expected);
        assertThat(Durations.parse(text, ChronoUnit.SECONDS)).isEqualTo(expected);
    }

    @Test
    void givesPlainNumbersTheUnitOfTheirPlace() {
        assertThat(Durations.parse("90", ChronoUnit.SECONDS)).isEqualTo(Duration.ofSeconds(90));
        assertThat(Durations.parse("0.5", ChronoUnit.SECONDS)).isEqualTo(Duration.ofMillis(500));
        assertThat(Durations.parse("90", ChronoUnit.MILLIS)).isEqualTo(Duration.ofMillis(90));
        assertThatThrownBy(() -> Durations.parse("90"))
                .hasMessageContaining("'90' is not a duration; use a number with a unit");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "1h30                   | is not a duration; use a number with a unit",
                "30m1h                  | order the units from largest to smallest",
                "5m5m                   | order the units from largest to smallest",
                "3 fortnights           | unknown unit",
                "-5s                    | is not a duration",
                "''                     | is not a duration",
                "0.1ms                  | not a whole number of milliseconds",
                "999999999999999999d    | exceeds the maximum duration"
            })
    void refusesDurationsWithTheCause(String text, String message) {
        assertThatThrownBy(() -> Durations.parse(text, ChronoUnit.SECONDS))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }

    @Seeds(200)
    void readsWhatItPrints(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        long number = random.nextLong(Long.MAX_VALUE) >>> random.nextInt(63);
        assertThat(Sizes.parse(Sizes.format(number))).isEqualTo(number);
        Duration duration = Duration.ofMillis(number);
        assertThat(Durations.parse(Durations.format(duration))).isEqualTo(duration);
        long minutes = random.nextLong(100_000);
        assertThat(Durations.format(Duration.ofMinutes(minutes)))
                .as("in a whole unit")
                .doesNotContain("ms", "s")
                .satisfies(text -> assertThat(Durations.parse(text)).isEqualTo(Duration.ofMinutes(minutes)));
    }
}
