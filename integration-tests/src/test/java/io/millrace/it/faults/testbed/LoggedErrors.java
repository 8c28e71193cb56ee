package io.millrace.it.faults.testbed;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Multimap;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Finds the errors in brokers' logs that no injected fault explains. Used by the test's thread. */
public final class LoggedErrors {
    private static final Pattern ERROR = Pattern.compile(
            "^\\S+ ERROR |^Exception in thread|OutOfMemoryError|^Out of memory:|^# A fatal error has been detected");
    private static final Pattern EXCEPTION = Pattern.compile("[a-z][\\w.$]+(Exception|Error)");

    private final Set<String> expectedTexts = new HashSet<>();
    private final Multimap<Path, String> expectedTextsByLog = HashMultimap.create();
    private final Set<String> allowedLines = new HashSet<>();

    /** From now on, allows errors that contain one of these texts. */
    public void expect(String... texts) {
        expectedTexts.addAll(List.of(texts));
    }

    /** From now on, allows errors that contain one of these texts in one log. */
    public void expectIn(Path log, String... texts) {
        expectedTextsByLog.putAll(log, List.of(texts));
    }

    /** Allows every error that is added to a log until the returned action runs. */
    public Runnable allowAll(Path log) {
        int before = errors(log).size();
        return () -> errors(log).stream().skip(before).forEach(allowedLines::add);
    }

    public void assertOnlyExpected(Path log) {
        Records.assertNone(
                "unexpected errors in " + log,
                errors(log).stream()
                        .filter(line -> !allowedLines.contains(line)
                                && expectedTexts.stream().noneMatch(line::contains)
                                && expectedTextsByLog.get(log).stream().noneMatch(line::contains))
                        .toList());
    }

    /** Returns the lines of a log that contain a text. */
    public static List<String> linesWith(Path log, String text) {
        return lines(log).stream().filter(line -> line.contains(text)).toList();
    }

    /** Returns each error with the first line of its exception. */
    private static List<String> errors(Path log) {
        List<String> lines = lines(log);
        return IntStream.range(0, lines.size())
                .filter(i -> ERROR.matcher(lines.get(i)).find())
                .mapToObj(i -> lines.get(i) + exception(lines, i + 1))
                .toList();
    }

    private static List<String> lines(Path log) {
        try {
            return new String(Files.readAllBytes(log), UTF_8).lines().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String exception(List<String> lines, int at) {
        return at < lines.size() && EXCEPTION.matcher(lines.get(at)).lookingAt() ? ": " + lines.get(at) : "";
    }
}
