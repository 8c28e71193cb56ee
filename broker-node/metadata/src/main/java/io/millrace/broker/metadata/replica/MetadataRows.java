package io.millrace.broker.metadata.replica;

import com.google.common.collect.Sets;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.broker.metadata.backup.codec.BackupCodec;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.mirror.MirrorCodec;
import io.millrace.broker.metadata.quota.QuotaCodec;
import io.millrace.internal.v1.BrokerRow;
import io.millrace.internal.v1.ClusterRow;
import io.millrace.internal.v1.LayoutRow;
import io.millrace.internal.v1.ShardRow;
import io.millrace.internal.v1.TopicRow;
import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Stores a {@link ClusterImage} as rows of the metadata shard's {@link Family#COORDINATOR} family. Keys: 'c' the
 * cluster, 'b' + id (4 bytes) a broker, 's' + id a shard, 't' + id (16 bytes) a topic, 'm' + id (8 bytes) a
 * reassignment, 'T' the time of the last entry (8 bytes); {@link AccessStore}, {@link ExchangeStore} and
 * {@link QuotaCodec} have the others. Values are the messages of {@code metadata.proto}. Pure.
 */
public final class MetadataRows {
    private static final byte[] CLUSTER_KEY = "c".getBytes(StandardCharsets.US_ASCII);

    private static final byte[] TIME_KEY = "T".getBytes(StandardCharsets.US_ASCII);

    private MetadataRows() {}

    /** Returns the image in the rows; {@link ClusterImage#EMPTY} where there are none. */
    public static ClusterImage read(Rows rows) {
        try {
            byte[] cluster = rows.get(Family.COORDINATOR, CLUSTER_KEY);
            if (cluster == null) {
                return ClusterImage.EMPTY;
            }
            ClusterRow row = ClusterRow.parseFrom(cluster);
            if (row.getFormat() != 1) {
                throw new IllegalStateException(
                        "metadata: format " + row.getFormat() + " is newer than this broker supports");
            }
            SortedMap<Integer, BrokerEntry> brokers = new TreeMap<>();
            for (byte[] value : values(rows, 'b')) {
                BrokerEntry broker = MetadataCodec.broker(BrokerRow.parseFrom(value));
                brokers.put(broker.id(), broker);
            }
            SortedMap<Integer, ShardEntry> shards = new TreeMap<>();
            for (byte[] value : values(rows, 's')) {
                ShardEntry shard = MetadataCodec.shard(ShardRow.parseFrom(value));
                shards.put(shard.id(), shard);
            }
            List<Topic> topics = new ArrayList<>();
            for (byte[] value : values(rows, 't')) {
                topics.add(MetadataCodec.topic(TopicRow.parseFrom(value)));
            }
            SortedMap<Long, Reassignment> reassignments = new TreeMap<>();
            for (byte[] value : values(rows, 'm')) {
                Reassignment reassignment = LayoutCodec.reassignment(LayoutRow.Reassignment.parseFrom(value));
                reassignments.put(reassignment.id(), reassignment);
            }
            return new ClusterImage(
                    row.getClusterId().isEmpty() ? null : IdBytes.id(row.getClusterId()),
                    row.getVersion(),
                    brokers,
                    shards,
                    TopicSet.of(topics),
                    MetadataCodec.slots(row),
                    row.getNextProducerId(),
                    MetadataCodec.formats(row),
                    AccessStore.read(rows),
                    ExchangeStore.read(rows),
                    LayoutCodec.layout(row.getLayout(), reassignments),
                    QuotaCodec.read(values(rows, QuotaCodec.ROW)),
                    BackupCodec.state(row.getBackups()),
                    MirrorCodec.links(row.getLinksList()),
                    row.getRecoveredMillis());
        } catch (InvalidProtocolBufferException e) {
            throw MetadataCodec.damaged("a row", e);
        }
    }

    static List<byte[]> values(Rows rows, char kind) {
        List<byte[]> values = new ArrayList<>();
        rows.scan(Family.COORDINATOR, new byte[] {(byte) kind}, new byte[] {(byte) (kind + 1)}, (key, value) -> {
            values.add(value);
            return true;
        });
        return values;
    }

    /** Returns the shard time T of the last applied entry; 0: none yet. */
    public static long readTime(Rows rows) {
        byte[] value = rows.get(Family.COORDINATOR, TIME_KEY);
        return value == null ? 0 : ByteBuffer.wrap(value).getLong();
    }

    static void writeTime(Rows rows, long timeMicros) {
        rows.put(
                Family.COORDINATOR,
                TIME_KEY,
                ByteBuffer.allocate(Long.BYTES).putLong(timeMicros).array());
    }

    /** Writes the rows that differ. An unchanged value is the same object, so that the comparison is fast. */
    public static void write(Rows rows, ClusterImage before, ClusterImage after) {
        rows.put(
                Family.COORDINATOR, CLUSTER_KEY, MetadataCodec.clusterRow(after).toByteArray());
        after.brokers().forEach((id, broker) -> {
            if (!Objects.equals(before.brokers().get(id), broker)) {
                rows.put(
                        Family.COORDINATOR,
                        key('b', id),
                        MetadataCodec.brokerRow(broker).toByteArray());
            }
        });
        after.shards().forEach((id, shard) -> {
            if (!Objects.equals(before.shards().get(id), shard)) {
                rows.put(
                        Family.COORDINATOR,
                        key('s', id),
                        MetadataCodec.shardRow(shard).toByteArray());
            }
        });
        for (UUID id : after.topics().differingFrom(before.topics())) {
            Topic topic = after.topic(id);
            if (topic == null) {
                rows.delete(Family.COORDINATOR, key(id));
            } else {
                rows.put(
                        Family.COORDINATOR,
                        key(id),
                        MetadataCodec.topicRow(topic).toByteArray());
            }
        }
        for (int id : Sets.difference(before.shards().keySet(), after.shards().keySet())) {
            rows.delete(Family.COORDINATOR, key('s', id));
        }
        for (LayoutRow.Reassignment row : LayoutCodec.changed(before.layout(), after.layout())) {
            rows.put(Family.COORDINATOR, reassignmentKey(row.getId()), row.toByteArray());
        }
        for (long id : LayoutCodec.gone(before.layout(), after.layout())) {
            rows.delete(Family.COORDINATOR, reassignmentKey(id));
        }
        AccessStore.write(rows, before.access(), after.access());
        ExchangeStore.write(rows, before.namespaces(), after.namespaces());
        QuotaCodec.write(rows, before.quotas(), after.quotas());
    }

    private static byte[] key(char kind, int id) {
        return ByteBuffer.allocate(5).put((byte) kind).putInt(id).array();
    }

    private static byte[] key(UUID topic) {
        return ByteBuffer.allocate(17).put((byte) 't').put(IdBytes.array(topic)).array();
    }

    private static byte[] reassignmentKey(long id) {
        return ByteBuffer.allocate(9).put((byte) 'm').putLong(id).array();
    }
}
