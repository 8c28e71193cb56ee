package io.millrace.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.testing.Seeds;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TimeParserTest {
    private static final Instant NOW = Instant.parse("2026-03-29T10:30:00Z");
    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");
    private static final TimeParser PLAIN = new TimeParser(null);
    private static final TimeParser IN_BERLIN = new TimeParser(BERLIN);

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2024-03-05T09:07Z",
                "2024-03-05 09:07:00Z",
                "2024-03-05 09:07:00+00:00",
                "2024-03-05 09:07:00+00",
                "2024-03-05T09:07:00.000+0000",
                "2024-03-05 09:07:00 UTC",
                "2024-03-05t09:07:00z",
                "2024-03-05 14:37:00 +0530",
                "2024-03-05T10:07+01:00[Europe/Berlin]",
                "2024-03-05T04:07:00-05:00",
                "20240305T090700Z",
                "20240305T1007+01",
                "  2024-03-05T09:07Z ",
                "1709629620",
                "1709629620.0",
                "1.709629620E9",
                "1709629620000",
                "1709629620000000",
                "1709629620000000000"
            })
    void readsEveryFormThatNamesItsOffset(String text) {
        assertThat(PLAIN.parse(text)).isEqualTo("2024-03-05T09:07:00Z");
        assertThat(IN_BERLIN.parse(text)).isEqualTo("2024-03-05T09:07:00Z");
        assertThat(PLAIN.parse(text, NOW)).isEqualTo("2024-03-05T09:07:00Z");
    }

    @ParameterizedTest
    @CsvSource({
        "'2024-03-05T09:07:00,250Z',     2024-03-05T09:07:00.250Z",
        "2024-03-05T09:07:00.1234567891Z, 2024-03-05T09:07:00.123456789Z",
        "1709629620.25,                  2024-03-05T09:07:00.250Z",
        "1709629620250.5,                2024-03-05T09:07:00.250500Z",
        "1709629620000000001,            2024-03-05T09:07:00.000000001Z",
        "978912000000,                   2001-01-08T00:00:00Z",
        "978912000,                      2001-01-08T00:00:00Z",
        "0,                              1970-01-01T00:00:00Z",
        "9999-12-31T23:59:59Z,           9999-12-31T23:59:59Z"
    })
    void keepsFractionsAndExtremes(String text, Instant expected) {
        assertThat(PLAIN.parse(text)).isEqualTo(expected);
    }

    @Test
    void takesTimesWithoutOffsetInTheGivenZoneOnly() {
        for (String text : List.of("2024-03-05 09:07", "2024-03-05T09:07:00", "2024-03-05", "20240305T0907")) {
            assertThatThrownBy(() -> PLAIN.parse(text))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("'" + text + "' has no time zone")
                    .hasMessageContaining("--zone Europe/Berlin");
        }
        assertThat(IN_BERLIN.parse("2024-03-05 09:07")).isEqualTo("2024-03-05T08:07:00Z");
        assertThat(IN_BERLIN.parse("2024-07-05T09:07:00")).isEqualTo("2024-07-05T07:07:00Z");
        assertThat(IN_BERLIN.parse("2024-03-05")).isEqualTo("2024-03-04T23:00:00Z");
        assertThat(PLAIN.parse("2024-03-05", NOW)).isEqualTo("2024-03-05T00:00:00Z");
    }

    @Test
    void refusesTimesThatTheClockSkippedOrShowedTwice() {
        assertThatThrownBy(() -> IN_BERLIN.parse("2024-03-31T02:30")).hasMessageContaining("does not exist");
        assertThatThrownBy(() -> IN_BERLIN.parse("2024-10-27T02:30"))
                .hasMessageContaining("occurs twice in Europe/Berlin")
                .hasMessageContaining("+02:00 or +01:00");
        assertThat(IN_BERLIN.parse("2024-10-27T02:30+01:00")).isEqualTo("2024-10-27T01:30:00Z");
        assertThat(new TimeParser(ZoneId.of("America/Havana")).parse("2024-03-10"))
                .as("the day began at one o'clock")
                .isEqualTo("2024-03-10T05:00:00Z");
    }

    @Test
    void readsTimesRelativeToNow() {
        assertThat(PLAIN.parse("now", NOW)).isEqualTo(NOW);
        assertThat(PLAIN.parse("-1h", NOW)).isEqualTo("2026-03-29T09:30:00Z");
        assertThat(PLAIN.parse("-1h30m", NOW)).isEqualTo("2026-03-29T09:00:00Z");
        assertThat(PLAIN.parse("-7d", NOW)).isEqualTo("2026-03-22T10:30:00Z");
        assertThat(PLAIN.parse("Today", NOW)).isEqualTo("2026-03-29T00:00:00Z");
        assertThat(PLAIN.parse("yesterday", NOW)).isEqualTo("2026-03-28T00:00:00Z");
        assertThat(IN_BERLIN.parse("today", NOW)).isEqualTo("2026-03-28T23:00:00Z");
        assertThat(IN_BERLIN.parse("yesterday", NOW)).isEqualTo("2026-03-27T23:00:00Z");
        assertThatThrownBy(() -> PLAIN.parse("-90", NOW))
                .hasMessageContaining("'90' is not a duration; use a number with a unit");
        assertThatThrownBy(() -> PLAIN.parse("1h30m", NOW)).hasMessageContaining("begin with a minus sign");
        assertThatThrownBy(() -> PLAIN.parse("2 weeks", NOW)).hasMessageContaining("begin with a minus sign");
        assertThatThrownBy(() -> PLAIN.parse("-100000d", NOW)).hasMessageContaining("before 1970");
        for (String text : List.of("now", "yesterday", "-1h")) {
            assertThatThrownBy(() -> PLAIN.parse(text)).as("in data").isInstanceOf(IllegalArgumentException.class);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "1000                      | in seconds it would be 1970-01-01T00:16:40Z, in milliseconds it would be"
                        + " 1970-01-01T00:00:01Z",
                "20240305                  | not a plausible timestamp in any unit",
                "17096296200               | in seconds it would be 2511-10-05",
                "170962962000000000000     | not a plausible timestamp in any unit",
                "99999999999999999999      | not a plausible timestamp in any unit",
                "9e99                      | it would be out of range",
                "201801310100              | is ambiguous",
                "201801310100.0            | is ambiguous",
                "2018013101                | is ambiguous",
                "310120180100              | is ambiguous",
                "180131010000              | is ambiguous",
                "2401310100                | is ambiguous",
                "20180131010000            | not a plausible timestamp in any unit",
                "1.51736E+12               | its last digit stands for 10000 seconds",
                "1.51736E+09               | may have been rounded",
                "-5                        | before 1970",
                "1969-12-31T23:59:59Z      | before 1970",
                "1970-01-01T00:00+01:00    | before 1970",
                "2024-13-05T00:00Z         | is not a valid time: Invalid value for MonthOfYear",
                "2023-02-29T00:00Z         | is not a valid time: Invalid date",
                "2024-03-05T25:00Z         | is not a valid time",
                "2024-03-05T09:07+25:00    | is not a valid time",
                "05.03.2024 09:07          | is not a valid time: use a date such as 2001-01-08T00:00Z",
                "later                     | is not a valid time",
                "''                        | is not a valid time",
                "٢٠٢٤-03-05T09:07Z         | is not a valid time"
            })
    void refusesWithTheCause(String text, String message) {
        assertThatThrownBy(() -> PLAIN.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }

    @Test
    void takesADayOnlyWithAZoneForWhatCannotBeUndone() {
        assertThat(new TimeParser(ZoneId.of("Asia/Tokyo")).parseStrictly("2024-03-05", NOW))
                .isEqualTo("2024-03-04T15:00:00Z");
        for (String day : new String[] {"2024-03-05", "today", " Yesterday"}) {
            assertThatThrownBy(() -> PLAIN.parseStrictly(day, NOW)).hasMessageContaining("--zone UTC");
        }
    }

    @Test
    void takesNumbersInMillisecondsOnlyForWhatCannotBeUndone() {
        assertThat(PLAIN.parseStrictly("1709629620000", NOW)).isEqualTo("2024-03-05T09:07:00Z");
        assertThat(PLAIN.parseStrictly("-1h", NOW)).isEqualTo("2026-03-29T09:30:00Z");
        assertThatThrownBy(() -> PLAIN.parseStrictly("1709629860000000", NOW))
                .hasMessageContaining("in milliseconds it would be the year 56146")
                .hasMessageContaining("in microseconds it would be 2024-03-05T09:11:00Z");
        assertThatThrownBy(() -> PLAIN.parseStrictly("1709629860", NOW))
                .hasMessageContaining("in milliseconds it would be 1970-01-20T");
    }

    @Test
    void quotesLongOrUnprintableTextInOneBoundedLine() {
        assertThatThrownBy(() -> PLAIN.parse("\u001b[31m\n" + "x".repeat(100_000)))
                .satisfies(
                        e -> assertThat(e.getMessage()).startsWith("'?[31m?xxx").hasSizeLessThan(200));
    }

    /** What any common program prints for a time comes back as that time. */
    @Seeds(200)
    void readsWhatProgramsPrint(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        long millis = random.nextLong(100_000_000_000L, 9_999_999_999_999L);
        Instant time = Instant.ofEpochMilli(millis);
        ZoneOffset offset = ZoneOffset.ofTotalSeconds(random.nextInt(-18 * 4, 18 * 4 + 1) * 900);
        assertThat(PLAIN.parse(time.toString())).isEqualTo(time);
        assertThat(PLAIN.parse(time.atOffset(offset).toString())).isEqualTo(time);
        assertThat(PLAIN.parse(time.atZone(BERLIN).toString())).isEqualTo(time);
        for (String pattern :
                List.of("yyyy-MM-dd HH:mm:ss.SSSxxx", "yyyy-MM-dd'T'HH:mm:ss,SSSxx", "yyyyMMdd'T'HHmmss.SSSXX")) {
            String text = DateTimeFormatter.ofPattern(pattern, Locale.ROOT).format(time.atOffset(offset));
            assertThat(PLAIN.parse(text)).as(text).isEqualTo(time);
        }
        Map<EpochUnit, String> numbers = Map.of(
                EpochUnit.SECONDS, millis / 1000 + "." + String.format(Locale.ROOT, "%03d", millis % 1000),
                EpochUnit.MILLISECONDS, Long.toString(millis),
                EpochUnit.MICROSECONDS, millis + "000",
                EpochUnit.NANOSECONDS, millis + "000000");
        numbers.forEach((unit, text) -> {
            assertThat(PLAIN.parse(text, unit)).isEqualTo(time);
            try {
                assertThat(PLAIN.parse(text)).isEqualTo(time);
            } catch (UnknownUnitException e) {
                int year = time.atOffset(ZoneOffset.UTC).getYear();
                assertThat(e).hasMessageContaining("looks like a date");
                assertThat(year < 1980 || (year >= 2030 && unit == EpochUnit.SECONDS))
                        .as("%s may be ambiguous", text)
                        .isTrue();
            }
        });
    }
}
