package io.millrace.broker.recovery;

import io.millrace.broker.host.DataDirectory;
import io.millrace.broker.host.Identity;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.ImageParts;
import io.millrace.broker.metadata.replica.MetadataRows;
import io.millrace.internal.v1.SurvivingReplica;
import io.millrace.internal.v1.SurvivingReplica.Voter;
import io.millrace.internal.v1.SurvivorReport;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.ratis.recovery.RaftLogReplay;
import io.millrace.replication.state.recovery.ShardContents;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.StorageException;
import io.millrace.time.Time;
import java.nio.file.Files;
import java.util.List;

/** Reads the report of a stopped broker from its data directory, without changing a file. */
final class SurvivorReports {
    private SurvivorReports() {}

    /**
     * Faults: NEWER_FORMAT; DIRECTORY_NOT_WRITABLE if a replica is unreadable for another reason than damage.
     *
     * @param checksRecords whether to read all records, so that replicas can be compared
     */
    static SurvivorReport read(DataDirectory directory, boolean checksRecords, Time time) {
        Identity identity = directory.identity();
        SurvivorReport.Builder report = SurvivorReport.newBuilder()
                .setClusterId(IdBytes.of(identity.clusterId()))
                .setBroker(identity.brokerId());
        for (int shard : directory.shards()) {
            SurvivingReplica.Builder replica =
                    SurvivingReplica.newBuilder().setShard(shard).setIncarnation(directory.incarnation(shard));
            if (!Files.isDirectory(
                    DataDirectory.replica(directory.root(), shard).index())) {
                report.addReplicas(replica.setDamage("its index is missing"));
                continue;
            }
            try (StoppedReplica stopped = StoppedReplica.read(directory.root(), identity.clusterId(), shard, time)) {
                SurvivingReplica.Builder described = describe(stopped, replica.clone(), report);
                if (checksRecords && described.getHasState() && shard != ShardEntry.METADATA_SHARD) {
                    RecordDamage.check(stopped, described);
                }
                report.addReplicas(described);
            } catch (StorageException e) {
                if (e.kind() != StorageException.Kind.CORRUPT) {
                    throw StorageFaults.of(shard, e);
                }
                report.addReplicas(replica.setDamage(String.valueOf(e.getMessage())));
            }
        }
        return report.build();
    }

    private static SurvivingReplica.Builder describe(
            StoppedReplica stopped, SurvivingReplica.Builder replica, SurvivorReport.Builder report) {
        RaftLogReplay.Replayed replayed = stopped.replayed();
        replica.setDamage(replayed.damage());
        try (PartitionIndex.View view = stopped.index().view()) {
            if (view.applied().raftIndex() < 0) {
                return replica;
            }
            if (replica.getShard() == ShardEntry.METADATA_SHARD) {
                replica.setTimeMicros(MetadataRows.readTime(view));
                report.addAllMetadata(ImageParts.split(MetadataRows.read(view).withoutAccess(), ClusterImage.EMPTY));
            } else {
                ShardContents.describe(view, replica);
            }
            return replica.setHasState(true)
                    .setTerm(replayed.term())
                    .setLastTerm(view.applied().term())
                    .setLastIndex(view.applied().raftIndex())
                    .addAllVoters(voters(replayed.voters()))
                    .addAllPreviousVoters(voters(replayed.previousVoters()));
        }
    }

    private static List<Voter> voters(List<String> peerIds) {
        return peerIds.stream()
                .map(id -> Voter.newBuilder()
                        .setBroker(RaftVoter.brokerId(id))
                        .setIncarnation(RaftVoter.incarnation(id))
                        .build())
                .toList();
    }
}
