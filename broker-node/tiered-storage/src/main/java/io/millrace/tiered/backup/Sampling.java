package io.millrace.tiered.backup;

import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.internal.v1.BackupRow;
import io.millrace.internal.v1.BackupStatus;
import io.millrace.tiered.repository.OverlappedReads;
import io.millrace.tiered.restore.Verifications;
import io.millrace.time.Backoff;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Schedules the verifications by sample in one term of the metadata's leader. One thread runs them; any may describe them. */
final class Sampling {
    /** A leader that has just started has more urgent work. */
    private static final Duration FIRST_DELAY = Duration.ofMinutes(1);

    /** A repair needs one backup to upload the blocks, and another one to name them. */
    private static final int BACKUPS_PER_REPAIR = 3;

    private final BackupServices services;
    private final MetadataTerm term;
    private final Verifications verifications;

    /** When this term could first have verified a restore point. */
    private volatile @Nullable Long possibleSinceNanos;

    private long attemptedNanos;
    private boolean hasFailed;
    private BackupRow.Verification afterAttempt = BackupRow.Verification.getDefaultInstance();

    /** The pause after damage or a failure. It doubles while they last. */
    private long retryNanos;

    Sampling(BackupServices services, MetadataTerm term) {
        this.services = services;
        this.term = term;
        this.verifications =
                new Verifications(term.metadata(), services.repositories(), OverlappedReads.NONE, services.clock());
        this.retryNanos = FIRST_DELAY.toNanos();
    }

    private BackupRow.Verification last() {
        return term.image().backups().verification();
    }

    /** Called only while the cluster has a restore point. */
    boolean isDue() {
        if (possibleSinceNanos == null) {
            attemptedNanos = services.now();
            possibleSinceNanos = attemptedNanos;
        }
        if (hasFailed && !last().equals(afterAttempt)) {
            return true; // an operator's verification shows that the store works again
        }
        Duration interval = services.verifyInterval();
        // The last verification is in the future if the clock was set back.
        boolean isOld = Math.abs(services.wallMillis() - last().getTimeMillis()) >= interval.toMillis();
        return (isOld || hasFailed || !last().getDamage().isEmpty())
                && services.now() - attemptedNanos >= Math.min(retryNanos, interval.toNanos());
    }

    /** @param written the number of the newest restore point */
    void run(long written) {
        boolean wasSound = !hasFailed && last().getDamage().isEmpty();
        Backoff backoff = Backoff.of(services.interval().multipliedBy(BACKUPS_PER_REPAIR), services.verifyInterval());
        retryNanos = backoff.after(wasSound ? 0 : retryNanos);
        hasFailed = true;
        try {
            verifications.sample(written, services.random(), (bytes, total) -> term.check());
            hasFailed = false;
        } finally {
            afterAttempt = last();
            attemptedNanos = services.now();
        }
    }

    /** Adds the last verification to a status, and its damage unless the status has an error already. */
    void describe(BackupStatus.Builder status) {
        BackupRow.Verification last = last();
        status.setVerifyIntervalMillis(services.verifyInterval().toMillis());
        if (last.getRestorePoint() == 0) {
            Long since = possibleSinceNanos;
            status.setUnverifiedMillis(since == null ? 0 : TimeUnit.NANOSECONDS.toMillis(services.now() - since));
            return;
        }
        long ageMillis = Math.max(0, services.wallMillis() - last.getTimeMillis());
        status.setUnverifiedMillis(ageMillis)
                .getVerificationBuilder()
                .setRestorePoint(last.getRestorePoint())
                .setAgeMillis(ageMillis)
                .setCheckedBytes(last.getCheckedBytes())
                .setTotalBytes(last.getTotalBytes())
                .setDamaged(!last.getDamage().isEmpty());
        if (!last.getDamage().isEmpty() && status.getError().isEmpty()) {
            status.setErrorSinceMillis(last.getTimeMillis())
                    .setError(
                            "Restore point " + last.getRestorePoint() + " is damaged: " + last.getDamage()
                                    + ". The next backups upload records that are still local again. To list all damage, run: millrace backup verify");
        }
    }
}
