package io.millrace.it.cluster;

import io.millrace.testing.Checkout;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * The launcher and its jars, laid out as in a release archive: processes under test start as those of users do. All test JVMs of a build share one, with its startup cache. Thread safe.
 */
public final class Installation {
    /** In the class path of tests, and in no release. */
    private static final List<String> TESTS =
            List.of("integration-tests", "test-support", "test-kit", "test-classes", "-tests.jar");

    private static final String CLASS_LIST = "deploy/millrace.classlist";

    private static final class Holder {
        private static final Path LAUNCHER = install(shipped());
    }

    private Installation() {}

    public static Path launcher() {
        return Holder.LAUNCHER;
    }

    /** Returns the launcher for the jars of another build. */
    static Path launcher(Path lib) {
        try (Stream<Path> files = Files.list(lib)) {
            return install(files.filter(file -> file.toString().endsWith(".jar"))
                    .sorted()
                    .toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Path install(List<Path> classPath) {
        Path launcher = Checkout.root().resolve("millrace");
        String version = System.getProperty("java.home")
                + Stream.concat(Stream.of(launcher, Checkout.root().resolve(CLASS_LIST)), classPath.stream())
                        .map(Installation::version)
                        .toList();
        return Checkout.cached("installation", version, home -> write(home, launcher, classPath))
                .resolve("millrace");
    }

    private static void write(Path home, Path launcher, List<Path> classPath) throws IOException {
        Files.copy(launcher, home.resolve("millrace"), StandardCopyOption.REPLACE_EXISTING);
        Files.createDirectories(home.resolve(CLASS_LIST).getParent());
        Files.copy(Checkout.root().resolve(CLASS_LIST), home.resolve(CLASS_LIST), StandardCopyOption.REPLACE_EXISTING);
        Path lib = Files.createDirectories(home.resolve("lib"));
        int number = 100; // in the order of the class path
        for (Path entry : classPath) {
            Path jar = lib.resolve(number++ + "-" + entry.getFileName() + (Files.isDirectory(entry) ? ".jar" : ""));
            Files.deleteIfExists(jar);
            if (Files.isDirectory(entry)) {
                pack(entry, jar);
            } else {
                Files.createSymbolicLink(jar, entry.toAbsolutePath());
            }
        }
        Commands.run(
                "env",
                "JAVA_HOME=" + System.getProperty("java.home"),
                home.resolve("millrace").toString(),
                "prepare");
    }

    /** Returns a text that changes whenever the file, or a file in the directory, changes. */
    private static String version(Path entry) {
        try (Stream<Path> files = Files.walk(entry)) {
            return entry + "@"
                    + files.mapToLong(file -> file.toFile().lastModified())
                            .max()
                            .orElseThrow();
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

    /** A build that makes no jars has its modules as folders. */
    private static void pack(Path classes, Path jar) {
        ToolProvider tool = ToolProvider.findFirst("jar").orElseThrow();
        int failed = tool.run(System.out, System.err, "-c", "-f", jar.toString(), "-C", classes.toString(), ".");
        if (failed != 0) {
            throw new IllegalStateException("cannot pack " + classes);
        }
    }
}
