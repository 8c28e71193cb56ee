package io.millrace.tiered.restore;

import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.replication.state.gap.OffsetGap;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How many offsets each restored partition skips. One gap is too small if the partition has advanced by about as much
 * since the restore point, as it has after an earlier restore or a recovery. So the restore also passes the log end of a
 * later restore point. Readers know a topic by its name, so its ID may differ there. Immutable once it is read.
 */
final class RestoredGaps {
    static final RestoredGaps NONE = new RestoredGaps(false);

    private static final Logger LOG = LoggerFactory.getLogger(RestoredGaps.class);

    private final boolean skipsOffsets;
    private final Map<Key, Long> laterEnds = new HashMap<>();

    private record Key(QualifiedName topic, int partition) {}

    private RestoredGaps(boolean skipsOffsets) {
        this.skipsOffsets = skipsOffsets;
    }

    /** Returns the gaps of a restore under the original names. Blocks on the object store. */
    static RestoredGaps read(RestorePoint point, RestoreMapping mapping) {
        RestorePoint later = mapping.restore().hasTopic()
                ? point.lastWith(
                        QualifiedName.ofKey(mapping.restore().getTopic().getSource()))
                : point.newest().point();
        RestoredGaps gaps = new RestoredGaps(true);
        if (!later.manifest().id().equals(point.manifest().id())) {
            later.manifest().shards().forEach(shard -> gaps.addEnds(later, shard));
        }
        return gaps;
    }

    /** Damage of the later restore point may be the reason for choosing an earlier one, so it does not stop the restore. */
    private void addEnds(RestorePoint later, Manifest.ShardSnapshot shard) {
        try {
            later.read(shard, entry -> {
                if (entry.hasPartition()) {
                    addEnd(later, entry.getPartition());
                }
            });
        } catch (ObjectStoreException | FaultException e) {
            if (!isDamage(e)) {
                throw e;
            }
            LOG.warn("Cannot read the log ends of shard {} in {}: {}", shard.shard(), later, e.getMessage());
        }
    }

    private static boolean isDamage(RuntimeException e) {
        return (e instanceof ObjectStoreException store && store.isLoss())
                || (e instanceof FaultException failed && failed.fault().code() == ErrorCode.CORRUPT);
    }

    private void addEnd(RestorePoint later, SnapshotEntry.Partition partition) {
        Topic topic = later.image().topic(IdBytes.id(partition.getTopicId()));
        if (topic != null) {
            laterEnds.merge(new Key(topic.qualifiedName(), partition.getNumber()), partition.getLogEnd(), Math::max);
        }
    }

    /** Returns the number of offsets that a partition skips. */
    long size(QualifiedName topic, SnapshotEntry.Partition partition) {
        if (!skipsOffsets) {
            return 0;
        }
        long laterEnd = laterEnds.getOrDefault(new Key(topic, partition.getNumber()), 0L);
        return OffsetGap.passing(partition.getLogEnd(), laterEnd).size();
    }
}
