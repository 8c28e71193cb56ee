package io.millrace.storage.log;

import io.millrace.storage.StorageException;
import io.millrace.storage.file.FileOps;
import io.millrace.storage.file.LogFile;
import io.millrace.storage.log.Tail.Piece;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the tail to disk, on the caller's thread. Thread safe; flushes run one at a time.
 *
 * <p>Order: a file is forced for the last time before the next one is created. The name of a new file is forced with
 * its first bytes. So a valid file header proves that the previous file is complete.
 */
final class Flusher {
    private static final Logger LOG = LoggerFactory.getLogger(Flusher.class);

    private final Path directory;
    private final FileOps fileOps;
    private final Tail tail;
    private final SegmentFiles files;
    private final Health health;
    private final ReentrantLock flushing = new ReentrantLock();

    // Owned by the thread that holds the lock.
    private @Nullable LogFile active;
    private int activeFile;
    /** Description of the current operation. Built once per file, because writes are frequent. */
    private String writing = "";

    private String forcing = "";

    /**
     * @param active the file to which the tail continues to write, opened for writing; null if the next flush
     *     creates one
     */
    Flusher(
            Path directory,
            FileOps fileOps,
            Tail tail,
            SegmentFiles files,
            Health health,
            @Nullable LogFile active,
            int activeFile) {
        this.directory = directory;
        this.fileOps = fileOps;
        this.tail = tail;
        this.files = files;
        this.health = health;
        activate(active, activeFile);
    }

    /** Writes and forces all frames appended so far. See {@link io.millrace.storage.FrameLog#flush}. */
    void flush() {
        boolean interrupted = false;
        // Held for the whole flush: a second caller that finds no new bytes must not return before the bytes of the
        // first one are durable.
        flushing.lock();
        try {
            interrupted = Thread.interrupted();
            health.check(); // the previous flush may have failed with these bytes
            List<Piece> pieces = tail.cut();
            if (!pieces.isEmpty()) {
                write(pieces);
            }
        } catch (RuntimeException | Error e) {
            throw failure(e);
        } finally {
            flushing.unlock();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private StorageException failure(Throwable reason) {
        if (reason instanceof StorageException known && known.kind() == StorageException.Kind.CLOSED) {
            return known;
        }
        return health.fail("Failed to flush " + directory, reason);
    }

    private void write(List<Piece> pieces) {
        try {
            boolean made = false;
            for (Piece piece : pieces) {
                Chunk chunk = piece.chunk();
                LogFile target = active;
                if (target == null) {
                    target = make(chunk.file);
                    made = true;
                } else if (activeFile != chunk.file) {
                    throw new IllegalStateException(
                            "cannot create segment file " + chunk.file + " before file " + activeFile + " is sealed");
                }
                health.begin(writing);
                target.write(chunk.view(piece.from(), piece.to()), chunk.base + piece.from());
                health.end();
                if (piece.sealsFile()) {
                    force(target, made);
                    made = false;
                    target.close();
                    active = null;
                    files.grown(chunk.file, chunk.base + piece.to());
                    files.sealedBelow(chunk.file + 1);
                }
            }
            Piece last = pieces.get(pieces.size() - 1);
            LogFile target = active;
            if (target != null) {
                force(target, made);
                files.grown(last.chunk().file, last.chunk().base + last.to());
            }
            tail.flushed(pieces);
        } catch (IOException e) {
            throw StorageException.of("Failed to flush " + directory, e);
        } finally {
            for (Piece piece : pieces) {
                piece.chunk().release();
            }
        }
    }

    private LogFile make(int file) throws IOException {
        String name = SegmentName.of(file);
        health.begin("creation of " + name);
        LogFile made = fileOps.create(directory.resolve(name));
        health.end();
        activate(made, file);
        return made;
    }

    private void activate(@Nullable LogFile file, int number) {
        active = file;
        activeFile = number;
        writing = "write to " + SegmentName.of(number);
        forcing = "fsync of " + SegmentName.of(number);
    }

    /** Forces the bytes and the file size, and for a new file also its name. */
    private void force(LogFile file, boolean made) throws IOException {
        health.begin(forcing);
        file.force(made);
        health.end();
        if (made) {
            health.begin("fsync of " + directory);
            fileOps.forceDirectory(directory);
            health.end();
        }
    }

    /** Waits for a flush in progress, at most for the time that a write may take, and closes the file. */
    void close(long limitNanos) {
        if (!tryLock(limitNanos)) {
            LOG.warn("Failed to close the active segment file in {}: a write is still in progress", directory);
            return;
        }
        try {
            if (active != null) {
                active.close();
            }
        } catch (IOException e) {
            LOG.warn("Failed to close the active segment file in {}", directory, e);
        } finally {
            flushing.unlock();
        }
    }

    /** Waits for the lock. An interrupt does not end the wait, and remains set. */
    private boolean tryLock(long limitNanos) {
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return flushing.tryLock(limitNanos, TimeUnit.NANOSECONDS);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
