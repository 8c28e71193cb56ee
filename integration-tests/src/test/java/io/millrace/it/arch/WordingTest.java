package io.millrace.it.arch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Words that hide the standard term (CONTRIBUTING.md) become fewer. {@code wording.txt} has a limit for each. With
 * {@code -Dmillrace.rewrite=true} this test lowers the limits to today's counts.
 */
final class WordingTest {
    private static final Path HOME = Path.of("..").toAbsolutePath().normalize();
    private static final Path LIMITS = Path.of("src/test/resources/wording.txt");

    private static List<Path> sources() throws IOException {
        List<Path> found = new ArrayList<>();
        try (Stream<Path> modules = Files.walk(HOME, 2)) {
            for (Path module : modules.toList()) {
                Path code = module.resolve("src/main/java");
                if (Files.isDirectory(code)) {
                    try (Stream<Path> files = Files.walk(code)) {
                        files.filter(file -> file.toString().endsWith(".java")).forEach(found::add);
                    }
                }
            }
        }
        try (Stream<Path> pages = Files.walk(HOME.resolve("docs"), 2)) {
            pages.filter(file -> file.toString().endsWith(".md")).forEach(found::add);
        }
        found.add(HOME.resolve("README.md"));
        return found;
    }

    /** {@code LIMIT WORDS} on each line. */
    private static Map<String, Integer> limits() throws IOException {
        Map<String, Integer> limits = new TreeMap<>();
        for (String line : Files.readAllLines(LIMITS)) {
            int blank = line.indexOf(' ');
            limits.put(line.substring(blank + 1), Integer.valueOf(line.substring(0, blank)));
        }
        return limits;
    }

    private static Map<String, Integer> counts(Iterable<String> words) throws IOException {
        Map<String, Integer> counts = new TreeMap<>();
        for (Path source : sources()) {
            String text = Files.readString(source);
            String lowerCase = text.toLowerCase(Locale.ROOT);
            for (String word : words) {
                if (!Stream.of(word.split(" ")).allMatch(lowerCase::contains)) {
                    continue; // much faster than the pattern
                }
                Pattern pattern = Pattern.compile(
                        "\\b" + word.replace(" ", "\\s+(?:\\*\\s+)?") + "\\b", Pattern.CASE_INSENSITIVE);
                counts.merge(word, (int) pattern.matcher(text).results().count(), Integer::sum);
            }
        }
        return counts;
    }

    @Test
    void wordsToAvoidBecomeFewer() throws IOException {
        Map<String, Integer> limits = limits();
        Map<String, Integer> counts = counts(limits.keySet());
        if (Boolean.getBoolean("millrace.rewrite")) {
            List<String> lines = new ArrayList<>();
            limits.forEach((word, limit) -> lines.add(Math.min(limit, counts.getOrDefault(word, 0)) + " " + word));
            Files.write(LIMITS, lines);
        }
        limits.forEach((word, limit) -> assertThat(counts.getOrDefault(word, 0))
                .as("'%s' in code and documentation; CONTRIBUTING.md says what to write", word)
                .isLessThanOrEqualTo(limit));
    }
}
