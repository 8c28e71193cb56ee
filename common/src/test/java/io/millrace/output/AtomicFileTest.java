package io.millrace.output;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AtomicFileTest {
    @TempDir
    Path directory;

    @Test
    void aSecretStaysClosedToOtherUsers() throws IOException {
        Path file = Files.writeString(directory.resolve("key"), "public");

        AtomicFile.replaceSecret(file, "first");
        AtomicFile.replace(file, "second");

        assertThat(file).hasContent("second");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
        assertThat(directory.toFile().list()).containsExactly("key");
    }

    @Test
    void aFailedReplacementLeavesNoTemporaryFile() throws IOException {
        Path taken = Files.createDirectory(directory.resolve("taken"));

        assertThatThrownBy(() -> AtomicFile.replace(taken, "text")).isInstanceOf(IOException.class);

        assertThat(directory.toFile().list()).containsExactly("taken");
    }

    @Test
    void onlyItsOwnTemporaryFilesAreDeleted() throws IOException {
        Files.createFile(directory.resolve("." + new UUID(1, 2) + ".new"));
        Files.createFile(directory.resolve(".profile.new"));

        AtomicFile.deleteTemporaryFiles(directory);

        assertThat(directory.toFile().list()).containsExactly(".profile.new");
    }
}
