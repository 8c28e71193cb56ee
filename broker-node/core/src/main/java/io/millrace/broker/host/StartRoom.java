package io.millrace.broker.host;

import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays the start of a broker while its disk is full. Indexes and Raft logs write while they open. Without space they
 * would fail although they are not damaged, and the process would end and be restarted repeatedly. Used by the thread
 * that starts the broker.
 *
 * @param usableBytes of the file system that a directory is on
 */
public record StartRoom(ToLongFunction<Path> usableBytes, Pause pause) {
    private static final Logger LOG = LoggerFactory.getLogger(StartRoom.class);

    /** The minimum, however few shards there are. */
    static final long NEEDED_BYTES = 16L << 20;

    /** An upper bound for the bytes that a shard writes while it opens. */
    private static final long SHARD_BYTES = 2L << 20;

    private static final Duration PAUSE = Duration.ofSeconds(1);
    private static final int PAUSES_BETWEEN_WARNINGS = 60;

    /** Waits for the given time. */
    @FunctionalInterface
    public interface Pause {
        void last(Duration duration) throws InterruptedException;
    }

    /** Returns when there is space, without a timeout. {@code /readyz} and the log say what the broker waits for. */
    public void await(Path directory, int shards, Opening progress) {
        long needed = Math.max(NEEDED_BYTES, shards * SHARD_BYTES);
        long left = usableBytes.applyAsLong(directory);
        for (int pauses = 0; left < needed; pauses++) {
            if (pauses % PAUSES_BETWEEN_WARNINGS == 0) {
                LOG.warn(
                        "The disk of {} is full: {} bytes are free, but startup requires {}. Delete files that do not"
                                + " belong to the broker, or enlarge the disk. Startup continues when space is available.",
                        directory,
                        left,
                        needed);
            }
            progress.waitsForRoom(left, needed);
            rest();
            left = usableBytes.applyAsLong(directory);
        }
    }

    private void rest() {
        try {
            pause.last(PAUSE);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Faults.failed(
                    ErrorCode.CANCELLED, "broker", "Startup was interrupted while waiting for disk space.", e);
        }
    }
}
