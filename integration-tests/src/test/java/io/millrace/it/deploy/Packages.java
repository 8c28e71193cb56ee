package io.millrace.it.deploy;

import static io.millrace.it.deploy.Shell.quote;

import io.millrace.testing.Checkout;
import io.millrace.testing.Release;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * The archive, the Debian package and the image of one version. They are built on first use, and kept in the lab under a
 * name that changes with their sources.
 *
 * @param deploy the folder with {@code chart} and {@code docker}
 */
record Packages(Path folder, Path deploy) {
    private static final Duration BUILD_DEADLINE = Duration.ofMinutes(30);
    private static final Map<String, Path> FOLDERS = new HashMap<>();

    static Packages current() {
        String built = System.getProperty("millrace.lab.packages", "");
        return new Packages(
                folderOf(built.isEmpty() ? "checkout" : "built " + quote(built)),
                Checkout.root().resolve("deploy"));
    }

    static Packages previous() {
        Path folder = folderOf("commit " + Release.LATEST);
        return new Packages(folder, folder.resolve("deploy"));
    }

    /** Returns the output of {@code deploy/release.sh}. */
    Path directory() {
        return folder.resolve("release");
    }

    Path archive() {
        return file("*.tar.gz");
    }

    Path deb() {
        return file("*.deb");
    }

    /** Returns the unpacked archive. */
    Path home() {
        return folder.resolve("home");
    }

    /** Returns the name of the image in {@link #imageArchive}. */
    String image() {
        return "localhost/millrace:" + tag();
    }

    String tag() {
        return "test-" + folder.getFileName();
    }

    /** Returns a file for {@code docker load}. */
    Path imageArchive() {
        Path archive = folder.resolve("image.tar");
        if (!Files.exists(archive)) {
            try (Shell docker = Lab.docker(Files.createTempDirectory(folder, "build"))) {
                docker.onClose("docker image rm " + image());
                docker.run(
                        "docker build --tag " + image() + " --file " + quote(deploy.resolve("docker/Dockerfile")) + " "
                                + quote(directory()),
                        BUILD_DEADLINE);
                docker.run("docker save --output image.tar " + image());
                Files.move(docker.directory().resolve("image.tar"), archive, StandardCopyOption.ATOMIC_MOVE);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return archive;
    }

    private Path file(String glob) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory(), glob)) {
            return files.iterator().next();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static synchronized Path folderOf(String source) {
        return FOLDERS.computeIfAbsent(source, arguments -> {
            try (Shell host = Lab.host(Checkout.root().resolve("target/fixtures/packages"))) {
                return Path.of(
                        host.run(quote(Lab.SCRIPTS.resolve("packages")) + " \"$LAB\" " + arguments, BUILD_DEADLINE));
            }
        });
    }
}
