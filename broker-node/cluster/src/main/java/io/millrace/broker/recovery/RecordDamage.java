package io.millrace.broker.recovery;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.SurvivingReplica;
import io.millrace.replication.extent.DamagedExtent;
import io.millrace.replication.extent.ReplicaScan;
import io.millrace.replication.extent.ScanVisitor;
import io.millrace.storage.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Finds and describes the damaged records of a surviving replica. Used once. */
final class RecordDamage implements ScanVisitor {
    private static final int MAX_NAMED = 20;

    private final SurvivingReplica.Builder report;

    private RecordDamage(SurvivingReplica.Builder report) {
        this.report = report;
    }

    /** Reads all records of a data shard, and adds their damage to its report. Changes no file. */
    static void check(StoppedReplica replica, SurvivingReplica.Builder report) {
        try {
            var _ = new ReplicaScan(replica.shard().stored()).advance(new RecordDamage(report));
        } catch (StorageException | FaultException e) {
            report.setDamagedRanges(report.getDamagedRanges() + 1);
        }
    }

    /** Returns indented lines about the damaged records of a replica. */
    static List<String> describe(SurvivingReplica replica, ClusterImage image) {
        List<String> lines = new ArrayList<>();
        for (SurvivingReplica.DamagedRecords range : replica.getDamagedRecordsList()) {
            UUID id = IdBytes.id(range.getTopicId());
            Topic topic = image.topic(id);
            lines.add("  " + (topic == null ? id : topic.qualifiedName()) + "/" + range.getPartition() + ": offsets "
                    + range.getFirstOffset() + " to " + range.getLastOffset() + " may be unreadable");
        }
        if (replica.getDamagedRanges() > replica.getDamagedRecordsCount()) {
            lines.add("  Further records may be unreadable. To list them, run: millrace inspect DIR");
        }
        return lines;
    }

    @Override
    public boolean next(int bytes) {
        return true;
    }

    @Override
    public void damaged(DamagedExtent extent) {
        report.setDamagedRanges(report.getDamagedRanges() + 1);
        if (report.getDamagedRecordsCount() < MAX_NAMED) {
            report.addDamagedRecordsBuilder()
                    .setTopicId(IdBytes.of(extent.partition().topic()))
                    .setPartition(extent.partition().number())
                    .setFirstOffset(extent.from())
                    .setLastOffset(extent.row().lastOffset());
        }
    }
}
