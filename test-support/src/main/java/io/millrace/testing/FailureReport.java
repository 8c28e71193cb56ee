package io.millrace.testing;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.opentest4j.TestAbortedException;

/**
 * Prints why a test failed: its exception, the end of its output, and the end of each log in its temporary directories.
 * It also copies those logs to {@code target/failure-logs}. It relies on a JVM running one test class at a time.
 */
public final class FailureReport implements BeforeAllCallback, AfterEachCallback, AfterAllCallback {
    private static final int MAX_REPORTS_PER_CLASS = 3;
    private static final int MAX_PRINTED_LOGS = 8;

    /** The binary logs of RocksDB and Kafka have numbers as names. */
    private static final Pattern TEXT_LOG = Pattern.compile("\\D.*\\.log");

    private static final Pattern RUNNER_FRAME = Pattern.compile(
            "(?m)^\t+at (org\\.junit|org\\.apache\\.maven|java\\.base/jdk\\.internal\\.reflect)\\..*\\R");

    /** Maven redirects {@code System.err} to a file, but prints what the process writes to its own error stream. */
    private static final PrintStream CONSOLE =
            new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8);

    private static final LogExcerpt OUTPUT = new LogExcerpt();

    private int reports;

    @Override
    public void beforeAll(ExtensionContext context) {
        if (!(System.out instanceof Tee)) {
            System.setOut(new Tee(System.out));
            System.setErr(new Tee(System.err));
        }
        OUTPUT.clear();
        reports = 0;
    }

    @Override
    public void afterEach(ExtensionContext context) throws IOException {
        reportFailure(context);
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        reportFailure(context);
    }

    private void reportFailure(ExtensionContext context) throws IOException {
        Throwable failure = context.getExecutionException().orElse(null);
        if (failure == null || ++reports > MAX_REPORTS_PER_CLASS) {
            return;
        }
        String testClass = context.getRequiredTestClass().getSimpleName();
        String test = testClass + ", " + context.getDisplayName();
        if (failure instanceof TestAbortedException) {
            CONSOLE.println("==== Skipped " + test + ": " + failure.getMessage());
        } else {
            Path copies = Path.of("target/failure-logs", testClass).toAbsolutePath();
            CONSOLE.println("==== Failed " + test + "\n" + describe(failure, copies));
        }
    }

    static String describe(Throwable failure, Path copies) throws IOException {
        StringWriter trace = new StringWriter();
        failure.printStackTrace(new PrintWriter(trace));
        StringBuilder report =
                new StringBuilder(RUNNER_FRAME.matcher(trace.toString()).replaceAll(""));
        report.append("---- Output of the test class\n").append(OUTPUT.text());
        int count = 0;
        for (Path directory : TempDirectories.inUse()) {
            for (Path log : logsIn(directory)) {
                Path copy = copies.resolve(directory.getFileName()).resolve(directory.relativize(log));
                Files.createDirectories(copy.getParent());
                Files.copy(log, copy, StandardCopyOption.REPLACE_EXISTING);
                if (++count <= MAX_PRINTED_LOGS) {
                    LogExcerpt excerpt = new LogExcerpt();
                    Files.copy(copy, excerpt);
                    report.append("\n---- " + copy + "\n").append(excerpt.text());
                }
            }
        }
        return report.toString();
    }

    private static Set<Path> logsIn(Path directory) throws IOException {
        Set<Path> logs = new TreeSet<>();
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (attributes.isRegularFile()
                        && TEXT_LOG.matcher(file.getFileName().toString()).matches()) {
                    logs.add(file);
                }
                return FileVisitResult.CONTINUE;
            }

            // A broker that is still running may delete files during the walk.
            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) {
                return FileVisitResult.CONTINUE;
            }
        });
        return logs;
    }

    /** Writes to another stream and to the excerpt of the output. */
    private static final class Tee extends PrintStream {
        Tee(PrintStream original) {
            super(original, true, StandardCharsets.UTF_8);
        }

        @Override
        public void write(int value) {
            super.write(value);
            OUTPUT.write(value);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            super.write(bytes, offset, length);
            for (int i = offset; i < offset + length; i++) {
                OUTPUT.write(bytes[i]);
            }
        }
    }
}
