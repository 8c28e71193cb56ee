package io.millrace.client.admin;

import io.millrace.v1.BackupStatus;
import io.millrace.v1.BackupVerification;
import io.millrace.v1.OffloadStatus;
import io.millrace.v1.RepositoryInfo;
import io.millrace.v1.RestoreBackupRequest;
import io.millrace.v1.RestorePoint;
import io.millrace.v1.RestoreStatus;
import io.millrace.v1.RestoreSummary;
import java.time.Instant;
import java.util.List;

/** Converts the messages of backups. Pure. */
final class BackupWire {
    private BackupWire() {}

    static Backups.Status status(BackupStatus wire) {
        return new Backups.Status(
                switch (wire.getState()) {
                    case OFF -> Backups.State.OFF;
                    case WAITING, UNRECOGNIZED -> Backups.State.WAITING;
                    case ACTIVE -> Backups.State.ACTIVE;
                    case FENCED -> Backups.State.FENCED;
                },
                wire.getUrl(),
                wire.getRepository(),
                wire.hasOldest() ? point(wire.getOldest()) : null,
                wire.hasNewest() ? point(wire.getNewest()) : null,
                wire.getLagMillis(),
                wire.getBacklogBytes(),
                wire.getError(),
                wire.getErrorSinceMillis() > 0 ? Instant.ofEpochMilli(wire.getErrorSinceMillis()) : null,
                wire.getPendingErasures(),
                wire.getLocksList().stream()
                        .map(lock -> new Backups.Lock(
                                lock.getKey(),
                                lock.getNumber(),
                                lock.getCluster(),
                                Instant.ofEpochMilli(lock.getCreatedMillis()),
                                lock.getOwn()))
                        .toList(),
                wire.getLiveBytes(),
                wire.getDeadBytes(),
                wire.getIntervalMillis(),
                wire.getRetentionMillis(),
                wire.hasRestore() ? progress(wire.getRestore()) : null,
                wire.getNewestAgeMillis(),
                wire.hasVerification() ? verification(wire.getVerification()) : null,
                wire.getDependenciesList().stream()
                        .map(one -> new Backups.Dependency(
                                one.getRepository(), one.getRemainingBytes(), one.getLocked(), one.getChecked()))
                        .toList(),
                offload(wire.getOffload()));
    }

    private static Backups.Offload offload(OffloadStatus wire) {
        return new Backups.Offload(
                wire.getComplete(),
                wire.getOffloadedBytes(),
                wire.getRecallBytes(),
                List.copyOf(wire.getRecallObstaclesList()),
                wire.getOffloadingTopicCount(),
                List.copyOf(wire.getOffloadingTopicsList()));
    }

    private static Backups.Verification verification(BackupVerification wire) {
        return new Backups.Verification(
                wire.getRestorePoint(),
                wire.getAgeMillis(),
                wire.getCheckedBytes(),
                wire.getTotalBytes(),
                wire.getDamaged());
    }

    static Backups.RestorePoint point(RestorePoint wire) {
        return new Backups.RestorePoint(wire.getNumber(), Instant.ofEpochMilli(wire.getTimeMillis()));
    }

    static Backups.Repository repository(RepositoryInfo wire) {
        return new Backups.Repository(
                wire.getId(),
                wire.getCluster(),
                wire.getCurrent(),
                wire.getRestorePoints(),
                wire.hasOldest() ? point(wire.getOldest()) : null,
                wire.hasNewest() ? point(wire.getNewest()) : null,
                wire.getError());
    }

    static RestoreBackupRequest.Builder request(Restore restore) {
        RestoreBackupRequest.Builder wire = RestoreBackupRequest.newBuilder()
                .setRepository(restore.repository())
                .setTopic(restore.topic())
                .setNewName(restore.newName())
                .setSkipDamaged(restore.skipsDamaged())
                .setWithErasedRecords(restore.allowsErasedRecords());
        Instant time = restore.time();
        return time == null ? wire : wire.setAtMillis(time.toEpochMilli());
    }

    static Restore.Plan plan(RestoreSummary wire) {
        return new Restore.Plan(
                wire.getRepository(),
                point(wire.getRestorePoint()),
                wire.getTopicsList().stream()
                        .map(one -> new Restore.Topic(
                                one.getName(), one.getPartitions(), one.getQueues(), one.getRecords(), one.getBytes()))
                        .toList(),
                wire.getTopicCount(),
                wire.getPartitions(),
                wire.getRecords(),
                wire.getBytes(),
                wire.getGroups(),
                wire.getUsers(),
                wire.getDamageList().stream()
                        .map(one -> new Restore.Damage(
                                one.getTopic(),
                                one.getPartition(),
                                one.getFirstOffset(),
                                one.getLastOffset(),
                                one.getCause()))
                        .toList(),
                wire.getDamagedRanges(),
                List.copyOf(wire.getWarningsList()));
    }

    static Restore.Progress progress(RestoreStatus wire) {
        return new Restore.Progress(
                switch (wire.getState()) {
                    case RUNNING, UNRECOGNIZED -> Restore.State.RUNNING;
                    case DONE -> Restore.State.DONE;
                    case FAILED -> Restore.State.FAILED;
                },
                wire.getRepository(),
                point(wire.getRestorePoint()),
                wire.getTopic(),
                wire.getPartitions(),
                wire.getRestoredPartitions(),
                wire.getError());
    }
}
