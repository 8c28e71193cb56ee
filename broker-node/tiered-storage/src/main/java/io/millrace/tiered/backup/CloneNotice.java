package io.millrace.tiered.backup;

import io.millrace.objects.format.ManifestId;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Delays the first deletions of a term. The data directories may be a copy, whose original needs time to see an unknown
 * restore point, and to lock its objects. Thread safe.
 */
final class CloneNotice {
    /** How often a cluster checks for unknown restore points. It is no setting, because a copy may have other settings. */
    static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

    /** Allows for one failed check. */
    static final Duration PERIOD = Duration.ofSeconds(25);

    private final LongSupplier nanos;
    private final long termBeganNanos;
    private volatile boolean isCreator;
    private volatile @Nullable Written first;

    private record Written(long number, long nanos) {}

    CloneNotice(LongSupplier nanos) {
        this.nanos = nanos;
        this.termBeganNanos = nanos.getAsLong();
    }

    /** A term that has created the repository is the original. */
    void created() {
        isCreator = true;
    }

    boolean isNeeded() {
        return !isCreator;
    }

    /** Called by the thread of the backups for each restore point of the term. */
    void written(ManifestId point) {
        if (first == null) {
            first = new Written(point.number(), nanos.getAsLong());
        }
    }

    /** Returns the time until the objects that a restore point does not need may be deleted. */
    long remainingNanos(long restorePoint) {
        Written written = first;
        long visibleSince = written != null && restorePoint >= written.number() ? written.nanos() : termBeganNanos;
        return isCreator ? 0 : Math.max(0, visibleSince + PERIOD.toNanos() - nanos.getAsLong());
    }
}
