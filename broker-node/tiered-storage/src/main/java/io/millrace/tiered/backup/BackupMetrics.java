package io.millrace.tiered.backup;

import io.millrace.broker.ops.Metrics;
import io.millrace.internal.v1.BackupStatus;
import java.util.function.DoubleSupplier;
import java.util.function.ToDoubleFunction;

/** The metrics of the coordinator. They are 0 on a broker that does not lead the metadata. */
public record BackupMetrics(BackupCoordinator coordinator) {
    private static final double MILLIS = 1_000;

    public void register(Metrics metrics) {
        metrics.gauge(
                "millrace.backup.lag.seconds",
                "Maximum age of a change that is not backed up",
                of(status -> status.getLagMillis() / MILLIS));
        metrics.gauge(
                "millrace.backup.restore.point.age.seconds",
                "Age of the newest restore point",
                of(status -> status.getNewestAgeMillis() / MILLIS));
        metrics.gauge(
                "millrace.backup.verification.age.seconds",
                "Time since a restore point was last verified",
                of(status -> status.getUnverifiedMillis() / MILLIS));
        metrics.gauge(
                "millrace.backup.verify.interval.seconds",
                "The setting backup.verify-interval",
                of(status -> status.getVerifyIntervalMillis() / MILLIS));
        metrics.gauge(
                "millrace.backup.damaged",
                "1 if the last verification found damage",
                of(status -> status.getVerification().getDamaged() ? 1 : 0));
        metrics.gauge(
                "millrace.backup.interval.seconds",
                "The setting backup.interval",
                of(status -> status.getIntervalMillis() / MILLIS));
        metrics.gauge(
                "millrace.backup.retention.seconds",
                "The setting backup.retention",
                of(status -> status.getRetentionMillis() / MILLIS));
        metrics.gauge(
                "millrace.backup.backlog.bytes",
                "Estimated size of the records that the last backup still has to upload",
                of(BackupStatus::getBacklogBytes));
        metrics.gauge(
                "millrace.backup.failing",
                "1 if the last backup, verification or garbage collection failed",
                of(status -> status.getError().isEmpty() ? 0 : 1));
        metrics.gauge(
                "millrace.backup.fenced",
                "1 if backups have stopped because another cluster writes to the repository",
                of(status -> status.getState() == BackupStatus.State.FENCED ? 1 : 0));
        metrics.gauge(
                "millrace.backup.oldest.lock.seconds",
                "Age of the oldest lock that keeps objects from garbage collection",
                of(status -> status.getLocksList().stream()
                                .mapToLong(lock -> status.getNowMillis() - lock.getCreatedMillis())
                                .max()
                                .orElse(0)
                        / MILLIS));
        String bytes = "Bytes of packs at the last garbage collection; live ones are in the newest restore point";
        metrics.gauge("millrace.object.store.bytes", bytes, "state", "live", of(BackupStatus::getLiveBytes));
        metrics.gauge("millrace.object.store.bytes", bytes, "state", "dead", of(BackupStatus::getDeadBytes));
    }

    private DoubleSupplier of(ToDoubleFunction<BackupStatus> value) {
        return () -> {
            BackupStatus status = coordinator.localStatus();
            return status == null ? 0 : value.applyAsDouble(status);
        };
    }
}
