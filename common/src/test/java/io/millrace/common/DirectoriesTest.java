package io.millrace.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoriesTest {

    @Test
    void deletesATreeButNotTheTargetsOfItsLinks(@TempDir Path root) throws IOException {
        Path kept =
                Files.createFile(Files.createDirectory(root.resolve("other")).resolve("kept"));
        Path tree = root.resolve("tree");
        Files.createSymbolicLink(Files.createDirectories(tree.resolve("a")).resolve("link"), kept.getParent());

        Directories.delete(tree);
        Directories.delete(tree);

        assertThat(tree).doesNotExist();
        assertThat(kept).exists();
    }
}
