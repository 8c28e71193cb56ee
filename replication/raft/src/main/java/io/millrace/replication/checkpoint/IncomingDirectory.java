package io.millrace.replication.checkpoint;

import io.millrace.storage.Checksums;
import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import io.millrace.storage.clean.Pace;
import io.millrace.storage.file.FileOps;
import io.millrace.storage.file.SmallFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The directory of a checkpoint that is copied from another replica. Owned by one thread. It has the manifest, the
 * files, and finally a completion mark. A checkpoint without that mark is not installed.
 */
record IncomingDirectory(Path directory, FileOps fileOps) {
    private static final String MANIFEST = "manifest";
    private static final String COMPLETE = "complete";
    static final List<String> PARTS = List.of(CheckpointFile.INDEX, CheckpointFile.LOG);

    Path path(CheckpointFile file) {
        return directory.resolve(file.name());
    }

    /** Returns the manifest; null: there is none that can be read. */
    @Nullable
    CheckpointManifest manifest() throws IOException {
        byte[] bytes = SmallFile.read(fileOps, directory, MANIFEST);
        try {
            return bytes == null ? null : ManifestCodec.decode(bytes);
        } catch (StorageException e) {
            if (e.kind() == Kind.CORRUPT) {
                return null;
            }
            throw e;
        }
    }

    /** Returns the completely copied checkpoint, with every byte verified and forced; null: there is none. */
    @Nullable
    CheckpointManifest complete() throws IOException {
        byte[] mark = SmallFile.read(fileOps, directory, COMPLETE);
        CheckpointManifest manifest = mark == null ? null : manifest();
        return manifest != null && Arrays.equals(mark, markOf(manifest)) ? manifest : null;
    }

    /** Returns whether this checkpoint is complete. If so, it forces the mark, which a killed run may not have done. */
    boolean confirm(CheckpointManifest manifest) throws IOException {
        if (!manifest.equals(complete())) {
            return false;
        }
        fileOps.forceDirectory(directory);
        return true;
    }

    private static byte[] markOf(CheckpointManifest manifest) {
        int crc = Checksums.crc32c(ManifestCodec.encode(manifest));
        return ByteBuffer.allocate(Integer.BYTES).putInt(crc).array();
    }

    /**
     * Prepares the directory for the copy of a checkpoint. Files of an earlier checkpoint of the same replica are kept.
     * Most of them are unchanged, and each chunk is verified anyway. Files of another replica are deleted, because they
     * have the same names but other contents.
     *
     * @return false: the pace stopped the deletion
     */
    boolean begin(CheckpointManifest next, Pace pace) throws IOException {
        fileOps.createDirectories(directory);
        CheckpointManifest known = manifest();
        if (next.equals(known)) {
            deleteOthers(next); // in case an earlier call was interrupted
            return true;
        }
        fileOps.delete(directory.resolve(COMPLETE));
        fileOps.forceDirectory(directory);
        if (known == null || !known.source().equals(next.source())) {
            if (!clear(pace)) {
                return false;
            }
        }
        fileOps.createDirectories(directory);
        for (String part : PARTS) {
            fileOps.createDirectories(directory.resolve(part));
        }
        SmallFile.write(fileOps, directory, MANIFEST, ManifestCodec.encode(next));
        deleteOthers(next);
        return true;
    }

    boolean clear(Pace pace) throws IOException {
        return SlowRemoval.remove(fileOps, directory, pace);
    }

    private void deleteOthers(CheckpointManifest manifest) throws IOException {
        Set<String> wanted = new HashSet<>();
        manifest.files().forEach(file -> wanted.add(file.name()));
        for (String name : files()) {
            if (!wanted.contains(name)) {
                fileOps.delete(directory.resolve(name));
            }
        }
    }

    /** Returns the names of the existing files, complete or not. */
    Set<String> files() throws IOException {
        Set<String> names = new HashSet<>();
        for (String part : PARTS) {
            for (String name : fileOps.list(directory.resolve(part))) {
                names.add(part + "/" + name);
            }
        }
        return names;
    }

    /** Marks the checkpoint as complete, after all files were copied, verified and forced. */
    void finish(CheckpointManifest manifest) throws IOException {
        for (String part : PARTS) {
            fileOps.forceDirectory(directory.resolve(part));
        }
        SmallFile.write(fileOps, directory, COMPLETE, markOf(manifest));
    }
}
