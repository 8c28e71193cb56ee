package io.millrace.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.cluster.SteadyClock.Mark;
import io.millrace.time.Time;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SteadyClockTest {
    private static final long START = 1_800_000_000_000L;
    private static final long MINUTE = 60_000;
    private static final long DAY = 1_440 * MINUTE;

    private long wall = START;
    private long nanos;
    private Uptime uptime = new Uptime("first", DAY);
    private SteadyClock clock = open(null, 0);

    private SteadyClock open(@Nullable Mark mark, long lastEntryMillis) {
        return new SteadyClock(
                Time.of(() -> Instant.ofEpochMilli(wall), () -> nanos), () -> uptime, mark, lastEntryMillis);
    }

    private void pass(long millis) {
        nanos += millis * 1_000_000;
        suspend(millis);
    }

    private void suspend(long millis) {
        wall += millis;
        uptime = new Uptime(uptime.boot(), uptime.millis() + millis);
    }

    private void restart() {
        clock = open(Mark.parse(Objects.requireNonNull(clock.mark()).text()), START);
    }

    private void reboot(long outageMillis) {
        assertThat(clock.read(false)).hasValue(START);
        wall += outageMillis;
        uptime = new Uptime("second", 20_000);
        restart();
    }

    @Test
    void settingTheWallClockHasNoEffect() {
        assertThat(clock.read(false)).hasValue(START);
        wall += DAY;
        pass(2 * MINUTE);
        assertThat(clock.read(true)).hasValue(START + 2 * MINUTE);
        wall -= 2 * DAY;
        assertThat(clock.read(true)).hasValue(START + 2 * MINUTE);
    }

    @Test
    void countsAnOutageAtOnceByTheUptimeWhateverTheWallClockSays() {
        assertThat(clock.read(false)).hasValue(START);
        pass(DAY);
        wall += 365 * DAY;
        restart();
        assertThat(clock.read(false)).hasValue(START + DAY);
    }

    @Test
    void countsTheTimeInWhichTheMachineWasSuspended() {
        assertThat(clock.read(false)).hasValue(START);
        suspend(DAY);
        assertThat(clock.read(false)).hasValue(START + DAY);
    }

    @Test
    void losesNoFractionsOfMilliseconds() {
        assertThat(clock.read(false)).hasValue(START);
        for (int i = 1; i <= 10; i++) {
            nanos += 1_500_000;
            assertThat(clock.read(false)).hasValue(START + i * 3 / 2);
        }
    }

    @Test
    void countsARebootFromAWallClockThatWasSetBackBefore() {
        assertThat(clock.read(false)).hasValue(START);
        wall -= DAY;
        reboot(3 * MINUTE);
        assertThat(clock.read(false)).hasValue(START + 3 * MINUTE);
    }

    @Test
    void aRebootThatCorrectsAClockThatWasBehindIsNoLongOutage() {
        assertThat(clock.read(false)).hasValue(START);
        wall -= 365 * DAY;
        reboot(365 * DAY + 3 * MINUTE);
        assertThat(clock.read(true)).hasValue(START + 3 * MINUTE);
    }

    @Test
    void aPauseWithinAReadingCountsOnce() {
        Deque<Long> pauses = new ArrayDeque<>(List.of(0L, 30 * MINUTE));
        clock = new SteadyClock(
                Time.of(() -> Instant.ofEpochMilli(wall), () -> nanos),
                () -> {
                    pass(pauses.isEmpty() ? 0 : pauses.remove());
                    return uptime;
                },
                null,
                0);
        assertThat(clock.read(false)).hasValue(START);
        assertThat(clock.read(false)).hasValue(START + 30 * MINUTE);
        assertThat(clock.read(false)).hasValue(START + 30 * MINUTE);
    }

    @Test
    void waitsForTheCorrectionOfAClockThatIsFarAheadAfterAReboot() {
        reboot(365 * DAY);
        assertThat(clock.read(false)).isEmpty();
        assertThat(clock.mark()).isNull();
        pass(40_000);
        wall = START + DAY;
        assertThat(clock.read(false)).hasValue(START + DAY);
    }

    @Test
    void followsTheCorrectionOfAClockThatStoodStillDuringAReboot() {
        reboot(0);
        assertThat(clock.read(false)).hasValue(START);
        pass(40_000);
        wall = START + DAY;
        assertThat(clock.read(false)).hasValue(START + DAY);
    }

    @Test
    void waitsForASteadyWallClockIfOldDataHasNoMark() {
        clock = open(Mark.parse("damaged text"), START - DAY);
        assertThat(clock.read(false)).isEmpty();
        assertThat(clock.read(true)).hasValue(START);
    }

    @Test
    void aMarkWithAWrongDigitIsIgnored() {
        Mark mark = new Mark(START, START + 1, null);
        assertThat(Mark.parse(mark.text() + "\n")).isEqualTo(mark);
        assertThat(Mark.parse(mark.text().replace(" 18", " 98"))).isNull();
        assertThat(Mark.parse("")).isNull();
    }

    @Test
    void adoptsTheTimeOfTheClusterOnlyIfItIsFarOff() {
        assertThat(clock.read(false)).hasValue(START);
        clock.align(START - 5_000, true);
        assertThat(clock.read(false)).hasValue(START);
        clock.align(START - DAY, true);
        assertThat(clock.read(false)).hasValue(START - DAY);
    }

    @Test
    void followsTheClusterCloselyIfItDoesNotDefineItsTime() {
        assertThat(clock.read(false)).hasValue(START);
        clock.align(START - 1_000, false);
        assertThat(clock.read(false)).hasValue(START);
        clock.align(START - 5_000, false);
        assertThat(clock.read(false)).hasValue(START - 5_000);
    }

    @Test
    void readsTheUptimeOfLinux(@TempDir Path proc) throws IOException {
        assertThat(Uptime.read(proc)).isNull();
        Files.writeString(
                Files.createDirectories(proc.resolve("sys/kernel/random")).resolve("boot_id"), "ab-12\n");
        Files.writeString(proc.resolve("uptime"), "3507.21 6001.90\n");
        assertThat(Uptime.read(proc)).isEqualTo(new Uptime("ab-12", 3_507_210));
    }
}
