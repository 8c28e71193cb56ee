package io.millrace.replication.ratis.recovery;

import io.millrace.common.Directories;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Makes the names in a Raft log's directory durable. Ratis creates, renames and deletes segment files and its term file
 * without forcing the directory. After a power failure, a forced entry could be in a file without a name, or one term
 * could have two leaders.
 *
 * <p>Before entries are forced, {@link #forceWhenChanged} checks the directory's modification time, and forces the
 * directory if the time has changed. The kernel's file times have a resolution of milliseconds, so two changes may have
 * the same time. Therefore the next calls after a change also force the directory.
 *
 * <p>Used by one thread, Raft's log writer, which also creates and renames the segment files. (Other threads rename the
 * term file, always before the first entry of its term.)
 */
public final class DirectoryForce {
    private static final int CALLS_AFTER_CHANGE = 2;

    private final File directory;
    private long seenMillis = -1;
    private int forceAgain;

    public DirectoryForce(Path directory) {
        this.directory = directory.toFile();
    }

    public void forceWhenChanged() throws IOException {
        long changedMillis = directory.lastModified();
        if (changedMillis != seenMillis) {
            seenMillis = changedMillis;
            forceAgain = CALLS_AFTER_CHANGE;
        } else if (forceAgain == 0) {
            return;
        } else {
            forceAgain--;
        }
        Directories.force(directory.toPath());
    }
}
