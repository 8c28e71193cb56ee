package io.millrace.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.cli.FakeTerminal;
import io.millrace.cli.Main;
import io.millrace.client.StartAt;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class ZoneOptionTest {
    private static final StartAt MORNING = StartAt.time(Instant.parse("2024-03-05T09:11:00Z"));

    private static ZoneOption parse(String... args) {
        ZoneOption option = new ZoneOption();
        new CommandLine(CommandLine.Model.CommandSpec.create()
                        .addMixin("zone", CommandLine.Model.CommandSpec.forAnnotatedObject(option)))
                .parseArgs(args);
        return option;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "1709629860",
                "1709629860000",
                "1709629860000000",
                "1709629860000000000",
                "2024-03-05 10:11+01:00"
            })
    void findsTheUnitOfNumbersByTheirSize(String time) {
        assertThat(parse().place("time:" + time)).isEqualTo(MORNING);
        assertThat(StartAt.time(parse().time("time:" + time))).isEqualTo(MORNING);
    }

    @Test
    void doesNotGuessTheUnitWhereRecordsAreDeleted() {
        assertThat(parse().placeOfDeletion("time:1709629860000")).isEqualTo(MORNING);
        assertThatThrownBy(() -> parse().placeOfDeletion("time:1709629860000000"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("the year 56146")
                .hasMessageContaining("2024-03-05T09:11:00Z");
    }

    @Test
    void takesTimesWithoutOffsetInTheZoneGiven() {
        assertThat(parse("--zone", "Europe/Berlin").place("time:2024-03-05T10:11"))
                .isEqualTo(MORNING);
        assertThat(parse("--zone", "-05:00").place("time:2024-03-05T04:11")).isEqualTo(MORNING);
        assertThat(parse().place("time:2024-03-05")).isEqualTo(StartAt.time(Instant.parse("2024-03-05T00:00:00Z")));
        assertThatThrownBy(() -> parse().place("time:2024-03-05T10:11")).hasMessageContaining("--zone");
        assertThatThrownBy(() -> parse("--zone", "Entenhausen"))
                .hasMessageContaining("'Entenhausen' is not a valid time zone");
    }

    @Test
    void takesTimesRelativeToNow() {
        Instant before = Instant.now();
        StartAt place = parse().place("time:-1h");
        assertThat(place)
                .isInstanceOfSatisfying(
                        StartAt.Time.class,
                        time -> assertThat(time.instant().plus(Duration.ofHours(1)))
                                .isBetween(before, Instant.now()));
    }

    @ParameterizedTest
    @CsvSource({"topic trim t --yes --before", "queue purge q --yes --before"})
    void refusesToDeleteByMicroseconds(String command) {
        FakeTerminal fake = new FakeTerminal();
        int exitCode = Main.run(fake.plain(), (command + " time:1709629860000000").split(" "));
        assertThat(exitCode).isEqualTo(ExitCode.USAGE.number());
        assertThat(fake.err()).contains("--before: '1709629860000000'").contains("the year 56146");
    }
}
