package io.millrace.broker.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectoryAccessTest {
    @TempDir
    Path parent;

    private static String mode(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    private static Path folder(Path path, String mode) throws IOException {
        Files.createDirectories(path);
        return Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
    }

    @Test
    void aNewDirectoryIsForItsOwnerAlone() throws IOException {
        Path root = parent.resolve("a/b/data");
        DirectoryAccess.narrow(root);
        assertThat(mode(root)).isEqualTo("rwx------");
    }

    @Test
    void anExistingOneKeepsTheGroupAndLosesTheOthers() throws IOException {
        Path root = folder(parent.resolve("data"), "rwxr-xr-x");
        DirectoryAccess.narrow(root);
        assertThat(mode(root)).isEqualTo("rwxr-x---");
    }

    @Test
    void foldersInsideAreForTheOwnerAlone() throws IOException {
        Path root = folder(parent.resolve("data"), "rwxrwxr-x");
        Path shards = folder(root.resolve("shards"), "rwxr-xr-x");
        DirectoryAccess.narrowFolders(root);
        assertThat(mode(shards)).isEqualTo("rwx------");
        assertThat(mode(root)).isEqualTo("rwxrwxr-x");
    }

    @Test
    void whatCannotBeMadeIsToldByTheOpening() throws IOException {
        Path file = Files.createFile(parent.resolve("file"));
        DirectoryAccess.narrow(file.resolve("data"));
        assertThat(file).isRegularFile();
    }
}
