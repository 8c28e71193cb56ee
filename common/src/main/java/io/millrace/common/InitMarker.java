package io.millrace.common;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The file by which an operator lets empty seeds form a cluster. It is kept in a data directory, so it needs no login,
 * and is lost with the disk. The broker deletes it when it becomes a member.
 */
public record InitMarker(Path dataDirectory) {
    /** Earlier releases accept an empty directory with this file, because its name begins with "cluster". */
    private static final String NAME = "cluster.init";

    /** Returns whether the directory belongs to a cluster, or has the data of a standalone broker. */
    public boolean isDirectoryUsed() {
        return Files.exists(dataDirectory.resolve("cluster")) || Files.exists(dataDirectory.resolve("shards"));
    }

    /** Creates the marker and the directory, unless the directory {@link #isDirectoryUsed is used}. */
    public void createIfUnused() throws IOException {
        if (!isDirectoryUsed()) {
            Directories.createPrivate(dataDirectory);
            // A starting broker deletes temporary files, and an empty file cannot be incomplete.
            Files.write(dataDirectory.resolve(NAME), new byte[0]);
            Directories.force(dataDirectory);
        }
    }

    public boolean exists() {
        return Files.exists(dataDirectory.resolve(NAME));
    }

    public void delete() throws IOException {
        Files.deleteIfExists(dataDirectory.resolve(NAME));
    }
}
