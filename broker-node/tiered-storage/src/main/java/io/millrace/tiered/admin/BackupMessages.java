package io.millrace.tiered.admin;

import io.millrace.objects.format.ManifestId;
import io.millrace.v1.BackupStatus;
import io.millrace.v1.RestorePoint;

/** Builds the public messages about backups. Pure. */
public final class BackupMessages {

    private BackupMessages() {}

    /** Converts the status that brokers exchange. */
    public static BackupStatus.Builder status(io.millrace.internal.v1.BackupStatus status) {
        BackupStatus.Builder wire = BackupStatus.newBuilder()
                .setState(BackupStatus.State.valueOf(status.getState().name()))
                .setUrl(status.getUrl())
                .setRepository(status.getRepository())
                .setLagMillis(status.getLagMillis())
                .setBacklogBytes(status.getBacklogBytes())
                .setError(status.getError())
                .setErrorSinceMillis(status.getErrorSinceMillis())
                .setPendingErasures(status.getErasuresCount())
                .setLiveBytes(status.getLiveBytes())
                .setDeadBytes(status.getDeadBytes())
                .setIntervalMillis(status.getIntervalMillis())
                .setRetentionMillis(status.getRetentionMillis())
                .setNewestAgeMillis(status.getNewestAgeMillis())
                .addAllDependencies(status.getDependenciesList());
        if (status.hasVerification()) {
            wire.setVerification(status.getVerification());
        }
        if (status.hasOldest() && status.hasNewest()) {
            wire.setOldest(
                    point(status.getOldest().getNumber(), status.getOldest().getTimeMillis()));
            wire.setNewest(
                    point(status.getNewest().getNumber(), status.getNewest().getTimeMillis()));
        }
        status.getLocksList()
                .forEach(lock -> wire.addLocksBuilder()
                        .setKey(lock.getKey())
                        .setNumber(lock.getNumber())
                        .setCluster(lock.getCluster())
                        .setOwn(lock.getOwn())
                        .setCreatedMillis(lock.getCreatedMillis()));
        return wire;
    }

    public static RestorePoint point(ManifestId manifest) {
        return point(manifest.number(), manifest.timeMillis());
    }

    public static RestorePoint point(long number, long timeMillis) {
        return RestorePoint.newBuilder()
                .setNumber(number)
                .setTimeMillis(timeMillis)
                .build();
    }
}
