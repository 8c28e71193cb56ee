package io.millrace.broker.metadata.snapshot;

import com.google.protobuf.ByteString;
import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.MetadataRows;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.storage.Family;
import java.util.Comparator;
import java.util.Iterator;
import java.util.function.Consumer;

/**
 * Converts a {@link ClusterImage} to and from the entries of a snapshot. The entries are the rows of the metadata shard,
 * so a release that can open an earlier data directory can also read its backups.
 */
public final class MetadataSnapshot {
    private static final byte BROKER_ROW = 'b';

    private MetadataSnapshot() {}

    /** Writes the image without its brokers and their settings. */
    public static void write(ClusterImage image, Consumer<SnapshotEntry> out) {
        image.topics().all().stream()
                .filter(topic -> topic.state() == Topic.State.LIVE)
                .sorted(Comparator.comparing(topic -> topic.qualifiedName().key()))
                .forEach(topic -> out.accept(entry(topic)));
        SortedRows rows = new SortedRows();
        BackupState backups = image.backups();
        for (int broker : backups.urls().keySet()) {
            backups = backups.withUrl(broker, "");
        }
        MetadataRows.write(
                rows, ClusterImage.EMPTY, image.next().backups(backups).build());
        rows.forEach((key, value) -> {
            if (key[0] != BROKER_ROW) {
                out.accept(SnapshotEntry.newBuilder()
                        .setMetadataRow(SnapshotEntry.MetadataRow.newBuilder()
                                .setKey(ByteString.copyFrom(key))
                                .setValue(ByteString.copyFrom(value)))
                        .build());
            }
        });
    }

    private static SnapshotEntry entry(Topic topic) {
        SnapshotEntry.Topic.Builder entry = SnapshotEntry.Topic.newBuilder()
                .setId(IdBytes.of(topic.id()))
                .setNamespace(topic.namespace().stored())
                .setName(topic.name());
        topic.partitions().forEach(partition -> entry.addShards(partition.shard()));
        return SnapshotEntry.newBuilder().setTopic(entry).build();
    }

    /** @throws io.millrace.error.FaultException NEWER_FORMAT, CORRUPT */
    public static ClusterImage read(Iterator<SnapshotEntry> entries) {
        SortedRows rows = new SortedRows();
        entries.forEachRemaining(entry -> {
            if (entry.hasMetadataRow()) {
                SnapshotEntry.MetadataRow row = entry.getMetadataRow();
                rows.put(
                        Family.COORDINATOR,
                        row.getKey().toByteArray(),
                        row.getValue().toByteArray());
            }
        });
        ClusterImage image;
        try {
            image = MetadataRows.read(rows);
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw Faults.failed(
                    ErrorCode.CORRUPT,
                    "backup",
                    "The metadata of the restore point is damaged, or was written by a later release: " + e.getMessage()
                            + ". Choose another restore point, or upgrade the brokers.",
                    e);
        }
        if (image.formats() > Formats.NEWEST) {
            throw Faults.failed(
                    ErrorCode.NEWER_FORMAT,
                    "backup",
                    "The restore point has formats " + image.formats()
                            + ", but this broker supports only formats up to " + Formats.NEWEST
                            + ". Upgrade the brokers.");
        }
        return image;
    }
}
