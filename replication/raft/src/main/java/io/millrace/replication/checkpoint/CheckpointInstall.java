package io.millrace.replication.checkpoint;

import io.millrace.storage.AppliedMark;
import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import io.millrace.storage.clean.Pace;
import io.millrace.storage.file.FileOps;
import io.millrace.storage.file.SmallFile;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a replica's index and shard log with a copied checkpoint, while the replica is closed:
 *
 * <ol>
 *   <li>Rename {@code incoming} to {@code installing}. After this single renaming the installation cannot be
 *       undone.
 *   <li>Move the old index and log to {@code replaced}, and record this in a file.
 *   <li>Move the new ones to their places.
 *   <li>Delete the Raft log, because it continues after the checkpoint.
 *   <li>Move {@code installing} to {@code replaced}.
 * </ol>
 *
 * Each step is durable before the next begins, and does nothing if it was completed before. So after a crash or an
 * error at any step there is either the old replica, or one that {@link #finish} completes. Every start calls
 * {@link #finish} before the replica is opened.
 *
 * <p>Used by one thread at a time.
 */
public record CheckpointInstall(ReplicaPaths paths, RaftFiles raft, FileOps fileOps) {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointInstall.class);

    /**
     * A file in {@code installing}. It records that the old index and log were moved away, so that those in the
     * replica's places are new.
     */
    private static final String OLD_MOVED = "old-moved";

    /** Returns the completely copied checkpoint; null: there is none. */
    public @Nullable CheckpointManifest ready() {
        try {
            return new IncomingDirectory(paths.incoming(), fileOps).complete();
        } catch (IOException e) {
            throw StorageException.of("Failed to read " + paths.incoming(), e);
        }
    }

    /**
     * Installs the checkpoint that is {@link #ready}. The reopened replica is at the checkpoint's mark, with an empty
     * Raft log.
     *
     * @param applied raft index that this replica has applied; -1: none
     * @return false: this replica has reached the mark itself, and would lose acknowledged entries; nothing was
     *     changed
     * @throws StorageException IO; if the installation has begun, the replica must not be opened before
     *     {@link #finish} has returned
     */
    public boolean install(long applied) {
        CheckpointManifest manifest = ready();
        if (manifest == null) {
            throw new IllegalStateException("no complete checkpoint in " + paths.incoming());
        }
        try {
            if (fileOps.isDirectory(paths.installing())) {
                throw new IllegalStateException(
                        "a previous checkpoint installation is incomplete: " + paths.installing());
            }
            if (!isAhead(manifest.mark(), applied)) {
                return false;
            }
            // The download may have failed before the fsync of the file that marks it complete.
            fileOps.forceDirectory(paths.incoming());
            fileOps.rename(paths.incoming(), paths.installing());
        } catch (IOException e) {
            throw StorageException.of("Failed to install the " + manifest, e);
        }
        finish();
        return true;
    }

    /**
     * Returns whether the checkpoint is ahead of this replica. By Raft's rule, a log that has the checkpoint's last
     * entry continues by itself. A log with another entry at that index has no committed entries after it.
     */
    private boolean isAhead(AppliedMark mark, long applied) throws IOException {
        if (applied >= mark.raftIndex()) {
            return false;
        }
        if (raft.lastIndex() < mark.raftIndex()) {
            return true;
        }
        long term = raft.term(mark.raftIndex());
        return term >= 0 && term != mark.term();
    }

    /**
     * Completes an installation that a crash has interrupted. Cheap if there is none.
     *
     * @return whether there was one
     * @throws StorageException IO, CORRUPT, NEWER_FORMAT: the replica must not be opened
     */
    public boolean finish() {
        try {
            if (!fileOps.isDirectory(paths.installing())) {
                forceEnd();
                return false;
            }
            CheckpointManifest manifest = new IncomingDirectory(paths.installing(), fileOps).complete();
            if (manifest == null) {
                throw new StorageException(Kind.CORRUPT, paths.installing() + " is corrupt");
            }
            finish(manifest);
            return true;
        } catch (IOException e) {
            throw StorageException.of("Failed to install " + paths.installing(), e);
        }
    }

    /**
     * Forces the last step. If it was completed but not forced, a power failure would restore {@code installing}. The
     * next start would then delete the entries that the Raft log has received since.
     */
    private void forceEnd() throws IOException {
        for (String each : fileOps.list(paths.replaced())) {
            fileOps.forceDirectory(paths.replaced().resolve(each));
            fileOps.forceDirectory(paths.directory());
        }
    }

    private void finish(CheckpointManifest manifest) throws IOException {
        LOG.info("Installing {}", manifest);
        // An earlier attempt may have failed before the fsync of the first renaming, or of the file OLD_MOVED.
        fileOps.forceDirectory(paths.directory());
        fileOps.forceDirectory(paths.installing());
        // The name is the same on each attempt, so that this attempt forces earlier moves that were not forced. Marks
        // increase from one installation to the next.
        Path replaced = paths.replaced().resolve(Long.toString(manifest.mark().raftIndex()));
        fileOps.createDirectories(replaced);
        if (!fileOps.list(paths.installing()).contains(OLD_MOVED)) {
            for (String part : IncomingDirectory.PARTS) {
                move(part, paths.directory(), replaced);
            }
            SmallFile.write(fileOps, paths.installing(), OLD_MOVED, new byte[0]);
        }
        for (String part : IncomingDirectory.PARTS) {
            move(part, paths.installing(), paths.directory());
        }
        raft.startAfter(manifest.mark().term(), manifest.mark().raftIndex());
        move(ReplicaPaths.INSTALLING, paths.directory(), replaced);
    }

    /** Moves a directory, unless that was done before. The move is durable on return. */
    private void move(String name, Path from, Path to) throws IOException {
        if (fileOps.isDirectory(from.resolve(name))) {
            fileOps.rename(from.resolve(name), to.resolve(name));
        }
        fileOps.forceDirectory(to);
        fileOps.forceDirectory(from);
    }

    /** Returns whether files of a replica that a checkpoint has replaced are still on the disk. */
    public boolean hasReplaced() {
        try {
            return !fileOps.list(paths.replaced()).isEmpty();
        } catch (IOException e) {
            throw StorageException.of("Failed to read " + paths.replaced(), e);
        }
    }

    /**
     * Deletes the replicas that checkpoints have replaced. Call it at any time after {@link #finish} has returned, on
     * one thread, and retry after an error.
     *
     * @return false: the pace stopped the deletion
     */
    public boolean deleteReplaced(Pace pace) {
        try {
            return SlowRemoval.remove(fileOps, paths.replaced(), pace);
        } catch (IOException e) {
            throw StorageException.of("Failed to delete " + paths.replaced(), e);
        }
    }
}
