package io.millrace.storage.log;

import io.millrace.storage.file.FileOps;
import io.millrace.storage.file.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes files in steps on one background thread. Deleting 256 MiB at once delays forces on the same file system by a
 * tenth of a second and more. A file is first renamed, so that the next start recognizes a deletion that a crash has
 * interrupted. If a checkpoint has a hard link to the file, only this name is deleted. A renamed file gets no further
 * links.
 *
 * <p>After an error the renamed file stays, and the next start retries the deletion.
 */
final class SlowDelete {
    private static final Logger LOG = LoggerFactory.getLogger(SlowDelete.class);

    /** Each multiple of this backlog adds the configured pace once more, so that the deletion keeps up with fast writes. */
    private static final long BACKLOG_BYTES = 1L << 30;

    private final Path directory;
    private final FileOps fileOps;
    private final LogConfig config;
    private final ScheduledThreadPoolExecutor thread;

    /**
     * The number of files still to delete. It includes those that could not be deleted, which stay until the next
     * start.
     */
    private final AtomicInteger left = new AtomicInteger();

    // Owned by the delete thread.
    private final ArrayDeque<Path> waiting = new ArrayDeque<>();
    private boolean working;

    SlowDelete(Path directory, FileOps fileOps, LogConfig config) {
        this.directory = directory;
        this.fileOps = fileOps;
        this.config = config;
        this.thread = new ScheduledThreadPoolExecutor(1, work -> {
            Thread made = Executors.defaultThreadFactory().newThread(work);
            made.setName("shard-log-delete-" + directory.getFileName());
            made.setDaemon(true);
            return made;
        });
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** Starts the deletion of a segment file. */
    void segment(int file) {
        left.incrementAndGet();
        run(() -> {
            Path from = directory.resolve(SegmentName.of(file));
            Path to = directory.resolve(SegmentName.of(file) + SegmentName.DELETED);
            try {
                fileOps.rename(from, to);
                fileOps.forceDirectory(directory);
                add(to);
            } catch (IOException e) {
                LOG.warn("Failed to delete {}: {}", from, e.toString());
            }
        });
    }

    /** Resumes a deletion that was started before a restart. */
    void resume(String deletedName) {
        left.incrementAndGet();
        run(() -> add(directory.resolve(deletedName)));
    }

    /** Returns whether any file to delete is still on the disk. */
    boolean isBusy() {
        return left.get() > 0;
    }

    private void run(Runnable work) {
        try {
            thread.execute(work);
        } catch (RejectedExecutionException e) {
            LOG.debug(
                    "The log was closed before a file deletion began; the file will be deleted after the next start",
                    e);
        }
    }

    private void add(Path file) {
        waiting.addLast(file);
        if (!working) {
            working = true;
            step();
        }
    }

    private void step() {
        Path file = waiting.peekFirst();
        if (file == null) {
            working = false;
            return;
        }
        try {
            if (shrink(file)) {
                fileOps.delete(file);
                fileOps.forceDirectory(directory);
                waiting.removeFirst();
                left.decrementAndGet();
            }
        } catch (IOException e) {
            LOG.warn("Failed to delete {}: {}", file, e.toString());
            waiting.removeFirst();
        }
        try {
            var _ = thread.schedule(this::step, pauseNanos(config, waiting.size()), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("The log was closed during a file deletion; the deletion will resume after the next start", e);
        }
    }

    /** Returns the pause after a step, while this many files are waiting. */
    static long pauseNanos(LogConfig config, int files) {
        return config.deletePause().toNanos() / (1 + Math.max(0, files - 1L) * config.segmentBytes() / BACKLOG_BYTES);
    }

    /** Truncates a file by one step. Returns true if it is empty, or has another name that needs the bytes. */
    private boolean shrink(Path file) throws IOException {
        if (fileOps.links(file) > 1) {
            return true;
        }
        try (LogFile opened = fileOps.open(file, FileOps.Access.WRITE)) {
            long left = Math.max(0, opened.size() - config.deleteStepBytes());
            opened.truncate(left);
            return left == 0;
        }
    }

    /** Waits for a step in progress, so that the directory is not accessed after return. */
    void close(long limitNanos) {
        thread.shutdown();
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    if (!thread.awaitTermination(limitNanos, TimeUnit.NANOSECONDS)) {
                        LOG.warn("Timed out waiting for a file deletion in {}", directory);
                    }
                    return;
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
