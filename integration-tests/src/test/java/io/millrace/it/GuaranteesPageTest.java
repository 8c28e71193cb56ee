package io.millrace.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Every test that docs/reference/guarantees.md names exists, and each section names one that the first stage of the build runs. */
final class GuaranteesPageTest {
    private static final Path HOME = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern SECTION = Pattern.compile("(?m)^## (?=\\d)");
    private static final Pattern TEST = Pattern.compile("`(\\w+(?:Test|IT))`");
    private static final Pattern LEFT_OUT = Pattern.compile("(?m)^@(FullStage|EnabledIf)");

    @Test
    void eachSectionHasATestOfTheFirstStage() throws IOException {
        Map<String, String> sources = sources();
        List<String> sections = SECTION.splitAsStream(Files.readString(HOME.resolve("docs/reference/guarantees.md")))
                .skip(1)
                .toList();
        assertThat(sections).hasSizeGreaterThan(10);
        for (String section : sections) {
            List<String> tests =
                    TEST.matcher(section).results().map(test -> test.group(1)).toList();
            String title = section.lines().findFirst().orElseThrow();
            assertThat(tests)
                    .as("tests that do not exist, of: " + title)
                    .filteredOn(test -> !sources.containsKey(test))
                    .isEmpty();
            assertThat(tests)
                    .as("tests of the first stage, of: " + title)
                    .filteredOn(test -> !LEFT_OUT.matcher(sources.get(test)).find())
                    .isNotEmpty();
        }
    }

    /** The source of each test class, by its simple name. */
    private static Map<String, String> sources() throws IOException {
        Map<String, String> sources = new HashMap<>();
        try (Stream<Path> modules = Files.walk(HOME, 2)) {
            for (Path folder : modules.map(module -> module.resolve("src/test/java"))
                    .filter(Files::isDirectory)
                    .toList()) {
                try (Stream<Path> files = Files.walk(folder)) {
                    files.filter(file -> file.toString().endsWith(".java"))
                            .forEach(file ->
                                    sources.put(file.getFileName().toString().replace(".java", ""), read(file)));
                }
            }
        }
        return sources;
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
