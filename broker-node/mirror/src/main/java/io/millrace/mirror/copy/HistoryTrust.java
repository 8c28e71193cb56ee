package io.millrace.mirror.copy;

import io.millrace.mirror.source.SourceReader.Fetched;
import java.util.concurrent.TimeUnit;

/**
 * Decides which responses of a source need a {@link HistoryCheck}. A topic that is fetched by its ID can get another log
 * only with a new connection. One that is fetched by its name can get it between any two responses. Not thread safe.
 */
final class HistoryTrust {
    /** After this time without a response, the deletion of a topic may have gone unnoticed. */
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(2);
    /** Limits the checks of idle partitions on a link that is always slow. */
    private static final long IDLE_CHECK_NANOS = TimeUnit.MINUTES.toNanos(5);

    private static final long NONE = -1;

    private long trusted = NONE;
    private long lastConnection = NONE;
    private long lastNanos;
    private long nextIdleCheckNanos;
    private boolean wasSilent;
    private boolean hasPassed;

    /** Forgets all checks, as after an error. */
    void reset(long nowNanos) {
        hasPassed = false;
        trusted = NONE;
        lastConnection = NONE;
        lastNanos = nowNanos;
        nextIdleCheckNanos = nowNanos;
    }

    /**
     * Notes a response, and returns whether it must be checked.
     *
     * @param changesLog false: a check only serves to report another log of the same length
     */
    boolean needsCheck(long connection, boolean changesLog, long nowNanos) {
        boolean isNew = connection != lastConnection;
        hasPassed &= !isNew;
        wasSilent |= nowNanos - lastNanos > SILENCE_NANOS;
        lastConnection = connection;
        lastNanos = nowNanos;
        if (connection == trusted) {
            return false;
        }
        if (isNew || changesLog) {
            return true;
        }
        boolean isDue = wasSilent && nowNanos - nextIdleCheckNanos >= 0;
        if (isDue) {
            nextIdleCheckNanos = nowNanos + IDLE_CHECK_NANOS;
        }
        return isDue;
    }

    /** Notes that the last response has passed its check. */
    void passed() {
        hasPassed = true;
        trusted = lastConnection == Fetched.BY_NAME ? NONE : lastConnection;
        wasSilent = false;
    }

    /** Whether a check has passed since the last error or change of the connection. */
    boolean hasPassed() {
        return hasPassed;
    }

    /** Whether the last response was fetched by the topic's ID. */
    boolean isById() {
        return lastConnection != NONE && lastConnection != Fetched.BY_NAME;
    }
}
