package io.millrace.storage;

import io.millrace.storage.StorageException.Kind;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retries the opening of files once after an I/O error. The cause may be temporary and no damage: another process still
 * holds the files, or too many files are open. The operation must leave the files unchanged, or be safe to repeat.
 * Writes and forces are never repeated.
 */
public final class SecondTry {
    private static final Logger LOG = LoggerFactory.getLogger(SecondTry.class);

    private static final Duration PAUSE = Duration.ofSeconds(1);

    private SecondTry() {}

    /**
     * Runs {@code open}, and retries it once after an IO error. It throws a second IO error, and any other error at
     * once.
     */
    public static <T> T of(Supplier<T> open) {
        return of(open, PAUSE);
    }

    static <T> T of(Supplier<T> open, Duration pause) {
        try {
            return open.get();
        } catch (StorageException e) {
            if (e.kind() != Kind.IO) {
                throw e;
            }
            LOG.warn("Failed to open storage files; retrying once", e);
            try {
                TimeUnit.NANOSECONDS.sleep(pause.toNanos());
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                throw e;
            }
            return open.get();
        }
    }
}
