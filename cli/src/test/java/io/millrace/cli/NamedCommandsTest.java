package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.command.ElsewhereCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The commands and options that messages and help texts recommend exist. */
class NamedCommandsTest {
    private static final Pattern COMMAND = Pattern.compile("(?:['`]|: |\"  )millrace ([a-z][^'`\"|;,&)\\n]*)");

    private final CommandLine root = Main.commandLine(new FakeTerminal().plain());

    private static List<Path> sources() throws IOException {
        List<Path> found = new ArrayList<>();
        try (Stream<Path> modules = Files.walk(Path.of(".."), 2)) {
            for (Path code : modules.map(module -> module.resolve("src/main/java"))
                    .filter(Files::isDirectory)
                    .toList()) {
                try (Stream<Path> files = Files.walk(code)) {
                    files.filter(Files::isRegularFile).forEach(found::add);
                }
            }
        }
        return found;
    }

    private boolean exists(String text) {
        CommandLine command = root;
        for (String word : text.replaceFirst("\\.( .*)?$", "").split("[ =]", -1)) {
            CommandLine next = command.getSubcommands().get(word);
            if (next != null) {
                command = next;
            } else if (command.getCommand() instanceof ElsewhereCommand) {
                return true;
            } else if (word.matches("--[a-z-]+")
                    ? command.getCommandSpec().findOption(word) == null
                    : word.matches("[a-z-]+") && !command.getSubcommands().isEmpty()) {
                return false;
            }
        }
        return true;
    }

    @Test
    void everyNamedCommandExists() throws IOException {
        List<String> named = new ArrayList<>();
        for (Path source : sources()) {
            String joined = Files.readString(source).replaceAll("\"\\s+\\+ \"", "");
            COMMAND.matcher(joined).results().forEach(match -> named.add(match.group(1)));
        }

        assertThat(exists("acl")).isFalse();
        assertThat(named)
                .contains("cluster finalize")
                .filteredOn(text -> !exists(text))
                .isEmpty();
    }
}
