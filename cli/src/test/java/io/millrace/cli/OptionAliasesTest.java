package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

class OptionAliasesTest {
    private static final CommandSpec ROOT =
            Main.commandLine(new FakeTerminal().plain()).getCommandSpec();

    /** The options that share a name with others, but not their meaning. */
    private static final Set<String> UNRELATED = Set.of(
            "topic alter --partitions",
            "produce --format",
            "queue browse --from",
            "allow --from",
            "deny --from",
            "rules remove --from",
            "why --from",
            "backup list --from",
            "backup verify --from",
            "backup restore --from");

    private static Stream<CommandSpec> commands(CommandSpec parent) {
        return Stream.concat(
                Stream.of(parent),
                parent.subcommands().values().stream().flatMap(child -> commands(child.getCommandSpec())));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--dry-run --validate-only",
                "--set --config",
                "--output --format -o -f",
                "--partition --partitions -p",
                "--topic --topics",
                "--group --groups",
                "--since --from --back",
                "--until --before"
            })
    void aCommandThatHasOneNameAcceptsAll(String synonyms) {
        List<String> names = List.of(synonyms.split(" ", -1));
        assertThat(commands(ROOT).filter(command -> declaresAny(command, names)))
                .isNotEmpty()
                .filteredOn(command -> names.stream().anyMatch(name -> OptionAliases.find(command, name) == null))
                .map(command -> command.qualifiedName())
                .isEmpty();
    }

    private static boolean declaresAny(CommandSpec command, List<String> names) {
        String path = command.qualifiedName().replace("millrace ", "");
        return command.options().stream()
                .map(OptionSpec::longestName)
                .anyMatch(name -> names.contains(name) && !UNRELATED.contains(path + " " + name));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "topic create t --dry-run --set a=1 | topic create t --validate-only --config a=1",
                "--debug topic list -fjson | --debug topic list --output=json",
                "topic list -f | topic list --output",
                "consume t -o json --partitions=1,2 | consume t --format json --partition=1,2",
                "consume t --since=-1h | consume t --from=time:-1h",
                "tail t --back 1h | tail t --from time:-1h",
                "search t --from time:-1h | search t --since time:-1h",
                "group reset g --since -1h | group reset g --to time:-1h",
                "queue rewind q --from start | queue rewind q --to start",
                "topic trim t --until today | topic trim t --before time:today",
                "queue dead q --reason x | queue dead q --exact-reason x"
            })
    void translatesNamesAndValues(String typed, String expected) {
        assertThat(translate(typed)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "search t --text --from",
                "consume -- --since",
                "topic alter t --partition 3",
                "produce t -o json --topic x",
                "queue rewind q --back 1h",
                "queue redrive q --reason x",
                "queue postpone q --since 1h",
                "backup restore --since=-1h"
            })
    void leavesValuesAndOtherMeaningsAlone(String typed) {
        assertThat(translate(typed)).isEqualTo(typed);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "queue dead q --discard --range , | --range requires at least one value",
                "queue purge q --dead --range , | --range requires at least one value",
                "topic trim t --before end --partition , --yes | --partitions requires at least one value",
                "search t --range , | --range requires at least one value",
                "queue purge q --dead --range 0:1, | specify either --yes",
                "topic erase t --partitions 0 --offset 1 | use --yes"
            })
    void reportsAnEmptySelectionUnderAnyName(String typed, String message) {
        FakeTerminal fake = new FakeTerminal();
        assertThat(Main.run(fake.plain(), typed.split(" ", -1))).isEqualTo(2);
        assertThat(fake.err()).contains(message);
    }

    private static String translate(String typed) {
        return String.join(" ", OptionAliases.translate(ROOT, List.of(typed.split(" ", -1))));
    }
}
