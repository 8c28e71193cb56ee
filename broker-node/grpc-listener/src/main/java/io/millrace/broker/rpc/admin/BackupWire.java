package io.millrace.broker.rpc.admin;

import io.millrace.objects.format.ManifestId;
import io.millrace.tiered.admin.StoreInspection;
import io.millrace.tiered.restore.RestorePlan;
import io.millrace.tiered.restore.RestoreProgress;
import io.millrace.v1.BackupStatus;
import io.millrace.v1.RepositoryInfo;
import io.millrace.v1.RestorePoint;
import io.millrace.v1.RestoreStatus;
import io.millrace.v1.RestoreSummary;
import java.util.Objects;

/** Converts the state of backups and restores to the public messages. Pure. */
final class BackupWire {
    private static final int MAX_TOPICS = 1_000;

    private BackupWire() {}

    static BackupStatus.Builder status(io.millrace.internal.v1.BackupStatus status) {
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
                .setOffload(status.getOffload())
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

    static RestorePoint point(ManifestId manifest) {
        return point(manifest.number(), manifest.timeMillis());
    }

    private static RestorePoint point(long number, long timeMillis) {
        return RestorePoint.newBuilder()
                .setNumber(number)
                .setTimeMillis(timeMillis)
                .build();
    }

    static RepositoryInfo repository(StoreInspection.Summary summary) {
        RepositoryInfo.Builder wire = RepositoryInfo.newBuilder()
                .setId(summary.id())
                .setCluster(summary.cluster())
                .setCurrent(summary.isCurrent())
                .setRestorePoints(summary.restorePoints())
                .setError(summary.error());
        if (summary.oldest() != null && summary.newest() != null) {
            wire.setOldest(point(summary.oldest())).setNewest(point(summary.newest()));
        }
        return wire.build();
    }

    static RestoreSummary plan(RestorePlan plan) {
        RestoreSummary.Builder wire = RestoreSummary.newBuilder()
                .setRepository(plan.repository())
                .setRestorePoint(point(plan.backup(), plan.time().toEpochMilli()))
                .setTopicCount(plan.topics().size())
                .setPartitions(plan.partitions())
                .setRecords(plan.records())
                .setBytes(plan.bytes())
                .setGroups(plan.groups())
                .setUsers(plan.users())
                .setDamagedRanges(plan.damagedRanges())
                .addAllWarnings(plan.warnings());
        plan.topics().stream()
                .limit(MAX_TOPICS)
                .forEach(topic -> wire.addTopicsBuilder()
                        .setName(topic.name().toString())
                        .setPartitions(topic.partitions())
                        .setQueues(topic.queues())
                        .setRecords(topic.records())
                        .setBytes(topic.bytes()));
        plan.damage()
                .forEach(range -> wire.addDamageBuilder()
                        .setTopic(range.topic().toString())
                        .setPartition(range.partition())
                        .setFirstOffset(range.firstOffset())
                        .setLastOffset(range.lastOffset())
                        .setCause(range.cause()));
        return wire.build();
    }

    static RestoreStatus progress(RestoreProgress progress) {
        return RestoreStatus.newBuilder()
                .setState(RestoreStatus.State.valueOf(progress.state().name()))
                .setRepository(progress.repository())
                .setRestorePoint(point(progress.backup(), progress.time().toEpochMilli()))
                .setTopic(Objects.toString(progress.topic(), ""))
                .setPartitions(progress.partitions())
                .setRestoredPartitions(progress.restoredPartitions())
                .setError(progress.error())
                .build();
    }
}
