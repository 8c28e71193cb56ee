package io.millrace.it.cluster;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * The launcher and its jars, laid out as in a release archive: processes under test start as those of users do. One for this process, gone when it ends. Thread safe.
 */
public final class Installation {
    /** In the class path of tests, and in no release. */
    private static final List<String> TESTS =
            List.of("integration-tests", "test-support", "test-kit", "test-classes", "-tests.jar");

    private static final class Holder {
        private static final Path HOME = create();
    }

    private Installation() {}

    public static Path launcher() {
        return Holder.HOME.resolve("millrace");
    }

    /** The launcher for the jars of another build. */
    static Path launcher(Path lib) {
        try {
            Path home = home();
            Files.createSymbolicLink(home.resolve("lib"), lib.toAbsolutePath());
            return home.resolve("millrace");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A new folder with the launcher in it. */
    private static Path home() throws IOException {
        Path home = Files.createTempDirectory("millrace-installation");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(home)));
        Files.copy(source(), home.resolve("millrace"));
        return home;
    }

    private static Path create() {
        try {
            Path home = home();
            Path lib = Files.createDirectories(home.resolve("lib"));
            int number = 100; // in the order of the class path
            for (Path entry : shipped()) {
                Path jar = lib.resolve(number++ + ".jar");
                if (Files.isDirectory(entry)) {
                    pack(entry, jar);
                } else {
                    Files.createSymbolicLink(jar, entry.toAbsolutePath());
                }
            }
            return home;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The class path of the tests, without the tests and their logging. */
    private static List<Path> shipped() {
        List<Path> entries = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            if (Files.exists(Path.of(entry)) && TESTS.stream().noneMatch(entry::contains)) {
                entries.add(Path.of(entry));
            }
        }
        return entries;
    }

    private static Path source() {
        for (Path folder = Path.of("").toAbsolutePath(); folder != null; folder = folder.getParent()) {
            if (Files.isExecutable(folder.resolve("millrace"))) {
                return folder.resolve("millrace");
            }
        }
        throw new IllegalStateException("no launcher above " + Path.of("").toAbsolutePath());
    }

    /** A build that makes no jars has its modules as folders. */
    private static void pack(Path classes, Path jar) {
        ToolProvider tool = ToolProvider.findFirst("jar").orElseThrow();
        int failed = tool.run(System.out, System.err, "-c", "-f", jar.toString(), "-C", classes.toString(), ".");
        if (failed != 0) {
            throw new IllegalStateException("cannot pack " + classes);
        }
    }

    private static void delete(Path home) {
        try (Stream<Path> files = Files.walk(home)) {
            for (Path each : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(each);
            }
        } catch (IOException e) {
            System.err.println("left behind: " + home + ": " + e);
        }
    }
}
