package io.millrace.broker.recovery;

import io.millrace.broker.host.DataDirectory;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.error.FaultException;
import io.millrace.replication.extent.DamagedExtent;
import io.millrace.replication.extent.ReplicaScan;
import io.millrace.replication.extent.ScanVisitor;
import io.millrace.storage.StorageException;
import io.millrace.time.Time;
import java.util.ArrayList;
import java.util.List;

/** Reads the records of a replica that is to replace those of other survivors, and describes its damage. Used once. */
final class RecordDamage implements ScanVisitor {
    private static final int MAX_NAMED = 20;

    private final ClusterImage image;
    private final List<String> named = new ArrayList<>();
    private long count;

    private RecordDamage(ClusterImage image) {
        this.image = image;
    }

    /** Returns lines for the plan, about the replicas of this directory. Changes no file. */
    static List<String> of(DataDirectory directory, RecoveryPlan plan, Time time) {
        List<String> lines = new ArrayList<>();
        for (RecoveryPlan.Part part : plan.shards()) {
            if (part.broker() == directory.identity().brokerId()
                    && part.shard() != ShardEntry.METADATA_SHARD
                    && part.source() != null
                    && part.holders().size() > 1) {
                lines.addAll(new RecordDamage(plan.after()).check(directory, part, time));
            }
        }
        return lines;
    }

    private List<String> check(DataDirectory directory, RecoveryPlan.Part part, Time time) {
        try (StoppedReplica replica =
                StoppedReplica.read(directory.root(), directory.identity().clusterId(), part.shard(), time)) {
            var unused = new ReplicaScan(replica.shard().stored()).advance(this);
        } catch (StorageException | FaultException e) {
            named.add("  The check ended early: " + e.getMessage());
        }
        if (named.isEmpty()) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        lines.add("");
        lines.add("Shard " + part.shard() + " has DAMAGED records on broker " + part.broker()
                + ", whose replica replaces the others. Copy the data directories of all survivors first.");
        lines.addAll(named);
        if (count > MAX_NAMED) {
            lines.add("  " + (count - MAX_NAMED) + " further ranges are damaged.");
        }
        return lines;
    }

    @Override
    public boolean next(int bytes) {
        return true;
    }

    @Override
    public void damaged(DamagedExtent extent) {
        if (++count <= MAX_NAMED) {
            Topic topic = image.topic(extent.partition().topic());
            named.add("  " + (topic == null ? extent.partition().topic() : topic.qualifiedName()) + "/"
                    + extent.partition().number() + ": offsets " + extent.from() + " to "
                    + extent.row().lastOffset() + " may be unreadable");
        }
    }
}
