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

/** docs/internals/testing.md has a section for each guarantee. Its tests exist, and the first stage of the build runs one of each section. */
final class GuaranteesPageTest {
    private static final Path HOME = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern SECTION = Pattern.compile("(?m)^## (?=\\d)");
    private static final Pattern TEST = Pattern.compile("`(\\w+(?:Test|IT))`");
    private static final Pattern LEFT_OUT = Pattern.compile("(?m)^@(FullStage|EnabledIf)");

    @Test
    void eachSectionHasATestOfTheFirstStage() throws IOException {
        Map<String, String> sources = sources();
        List<String> sections = sections("docs/internals/testing.md");
        assertThat(sections).hasSizeGreaterThan(10);
        for (String section : sections) {
            List<String> tests =
                    TEST.matcher(section).results().map(test -> test.group(1)).toList();
            String title = title(section);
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

    @Test
    void eachGuaranteeHasASection() {
        assertThat(sections("docs/internals/testing.md").stream()
                        .map(GuaranteesPageTest::title)
                        .toList())
                .isEqualTo(sections("docs/reference/guarantees.md").stream()
                        .map(GuaranteesPageTest::title)
                        .toList());
    }

    private static List<String> sections(String page) {
        return SECTION.splitAsStream(read(HOME.resolve(page))).skip(1).toList();
    }

    private static String title(String section) {
        return section.lines().findFirst().orElseThrow();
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
