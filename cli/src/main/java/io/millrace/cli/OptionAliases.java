package io.millrace.cli;

import io.millrace.cli.input.InputFormat;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Translates the alternative names of an option into the name that a command declares. A name that the command declares
 * itself always keeps its meaning.
 */
final class OptionAliases {
    private static final String POSITION = "POSITION";
    private static final String TIME_PREFIX = "time:";

    private static final List<Synonyms> ALL = List.of(
            Synonyms.of("--dry-run", "--validate-only"),
            Synonyms.of("--set", "--config", "-c"),
            Synonyms.of("--output", "--format", "-o", "-f").onlyIf(option -> option.type() != InputFormat.class),
            // 'topic alter --partition 3' reads like a selection, but would add partitions, which cannot be undone.
            Synonyms.of("--partition", "--partitions", "-p")
                    .onlyIf(option -> !option.command().name().equals("alter")),
            Synonyms.of("--topic", "--topics", "-t"),
            Synonyms.of("--group", "--groups", "-g"),
            Synonyms.of("--key", "-k"),
            Synonyms.of("--from", "--since", "--back").onlyIf(OptionAliases::isPointInTime),
            Synonyms.of("--before", "--until").onlyIf(OptionAliases::isPointInTime),
            new Synonyms(List.of("--from", "--since"), named("--to").and(OptionAliases::isPointInTime)),
            new Synonyms(List.of("--reason"), named("--exact-reason")));

    /** Names that all refer to the option that {@code target} selects. */
    private record Synonyms(List<String> names, Predicate<OptionSpec> target) {
        static Synonyms of(String... names) {
            return new Synonyms(List.of(names), named(names));
        }

        Synonyms onlyIf(Predicate<OptionSpec> condition) {
            return new Synonyms(names, target.and(condition));
        }
    }

    private OptionAliases() {}

    /** Compares only long names, because a short name has different meanings in different commands. */
    private static Predicate<OptionSpec> named(String... names) {
        return option -> List.of(names).contains(option.longestName());
    }

    private static boolean isPointInTime(OptionSpec option) {
        return List.of(POSITION, "TIME").contains(option.paramLabel()) && option.type() != Duration.class;
    }

    /** Returns the option with this name or alias, or null if the command has none. */
    static @Nullable OptionSpec find(CommandSpec command, String name) {
        OptionSpec declared = command.optionsMap().get(name);
        if (declared != null) {
            return declared;
        }
        return ALL.stream()
                .filter(synonyms -> synonyms.names().contains(name))
                .flatMap(synonyms -> command.options().stream().filter(synonyms.target()))
                .findFirst()
                .orElse(null);
    }

    /** Returns the arguments with declared names in place of aliases. */
    static List<String> translate(CommandSpec root, List<String> arguments) {
        List<String> translated = new ArrayList<>();
        CommandSpec command = root;
        for (Iterator<String> rest = arguments.iterator(); rest.hasNext(); ) {
            String word = rest.next();
            translated.addAll(translateWord(command, word, rest));
            CommandLine subcommand = command.subcommands().get(word);
            if (subcommand != null) {
                command = subcommand.getCommandSpec();
            } else if (word.equals("--")) {
                rest.forEachRemaining(translated::add);
            }
        }
        return translated;
    }

    /** Also takes the value of an option from {@code rest}, so that a value is never mistaken for an alias. */
    private static List<String> translateWord(CommandSpec command, String word, Iterator<String> rest) {
        String name = word.matches("-[a-z].*") ? word.substring(0, 2) : word.split("=", 2)[0];
        OptionSpec option = find(command, name);
        if (option == null) {
            return List.of(word);
        }
        boolean hasSeparateValue = word.equals(name) && option.arity().min() > 0 && rest.hasNext();
        if (command.optionsMap().containsKey(name)) {
            return hasSeparateValue ? List.of(word, rest.next()) : List.of(word);
        }
        if (hasSeparateValue) {
            return List.of(option.longestName(), convert(name, rest.next(), option));
        }
        if (word.equals(name)) {
            return List.of(option.longestName());
        }
        String value = word.substring(name.length()).replaceFirst("^=", "");
        return List.of(option.longestName() + "=" + convert(name, value, option));
    }

    private static String convert(String alias, String value, OptionSpec option) {
        return switch (alias) {
            case "--back" -> TIME_PREFIX + "-" + value;
            case "--since", "--until" ->
                option.paramLabel().equals(POSITION) && !value.startsWith(TIME_PREFIX) ? TIME_PREFIX + value : value;
            default -> value;
        };
    }
}
