package io.millrace.broker.metadata.replica;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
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
import io.millrace.internal.v1.AccessRows;
import io.millrace.internal.v1.BrokerRow;
import io.millrace.internal.v1.ExchangeRows;
import io.millrace.internal.v1.LayoutRow;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.internal.v1.QuotaRow;
import io.millrace.internal.v1.ShardRow;
import io.millrace.internal.v1.TopicRow;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Splits a {@link ClusterImage} into parts of bounded size for the stream between brokers, and joins them. After the
 * first image of a stream, only changed topics are sent. So the cost of a change does not depend on the size of the
 * metadata. An instance joins the parts of one stream; not thread safe.
 */
public final class ImageParts {
    private static final int PART_BYTES = 1 << 20;
    private static final int QUOTAS_PER_PART = 1_000;

    private final List<MetadataPart> open = new ArrayList<>();
    private ClusterImage last = ClusterImage.EMPTY;

    /** Equal to the topics of {@link #last}. */
    private TopicSet lastTopics = TopicSet.EMPTY;

    /**
     * Returns the parts in order; the last one is marked.
     *
     * @param before the last image that the stream sent; {@link ClusterImage#EMPTY}: none
     */
    public static List<MetadataPart> split(ClusterImage image, ClusterImage before) {
        List<MetadataPart> parts = new ArrayList<>();
        MetadataPart.Builder part = MetadataPart.newBuilder()
                .setVersion(image.version())
                .setCluster(MetadataCodec.clusterRow(image))
                .setChangesSince(before.version())
                .addAllGoneReassignments(LayoutCodec.gone(before.layout(), image.layout()));
        Set<UUID> changed = image.topics().differingFrom(before.topics());
        changed.stream().filter(id -> image.topic(id) == null).forEach(id -> part.addGoneTopics(IdBytes.of(id)));
        image.brokers().values().forEach(broker -> part.addBrokers(MetadataCodec.brokerRow(broker)));
        image.shards().values().forEach(shard -> part.addShards(MetadataCodec.shardRow(shard)));
        if (!image.access().equals(before.access())) {
            for (AccessRows rows : AccessCodec.parts(image.access(), PART_BYTES)) {
                if (part.hasAccess()) {
                    parts.add(part.build());
                    part.clear().setVersion(image.version());
                }
                part.setAccess(rows);
            }
        }
        ExchangeCodec.Difference exchanges = ExchangeCodec.difference(before.namespaces(), image.namespaces());
        for (ExchangeRows rows : ExchangeCodec.parts(exchanges.gone(), PART_BYTES)) {
            parts.add(part.setGoneExchanges(rows).build());
            part.clear().setVersion(image.version());
        }
        for (ExchangeRows rows : ExchangeCodec.parts(exchanges.put(), PART_BYTES)) {
            parts.add(part.setExchanges(rows).build());
            part.clear().setVersion(image.version());
        }
        for (List<QuotaRow> rows :
                Lists.partition(QuotaCodec.rows(image.quotas().changesSince(before.quotas())), QUOTAS_PER_PART)) {
            parts.add(part.addAllQuotas(rows).build());
            part.clear().setVersion(image.version());
        }
        for (LayoutRow.Reassignment row : LayoutCodec.changed(before.layout(), image.layout())) {
            if (part.getReassignmentsCount() > 0) {
                parts.add(part.build());
                part.clear().setVersion(image.version());
            }
            part.addReassignments(row);
        }
        long bytes = part.build().getSerializedSize();
        for (UUID id : changed) {
            Topic topic = image.topic(id);
            if (topic == null) {
                continue;
            }
            TopicRow row = MetadataCodec.topicRow(topic);
            if (bytes + row.getSerializedSize() > PART_BYTES && part.getTopicsCount() > 0) {
                parts.add(part.build());
                part.clear().setVersion(image.version());
                bytes = 0;
            }
            part.addTopics(row);
            bytes += row.getSerializedSize();
        }
        parts.add(part.setLast(true).build());
        return parts;
    }

    /**
     * Continues from an image of this broker, if it has the version that the stream delivered last. The images of the
     * stream and those of the broker's replica then share their topics. Otherwise both would be in memory, and each
     * comparison between them would visit every topic.
     */
    public void share(ClusterImage local) {
        if (local.version() == last.version()) {
            lastTopics = local.topics();
        }
    }

    /**
     * Adds a part. Returns the image that the part completes; null: more parts follow. A part of another version
     * discards the incomplete image.
     */
    public @Nullable ClusterImage add(MetadataPart part) {
        if (!open.isEmpty() && open.get(0).getVersion() != part.getVersion()) {
            open.clear();
        }
        open.add(part);
        if (!part.getLast()) {
            return null;
        }
        last = join(List.copyOf(open));
        lastTopics = last.topics();
        open.clear();
        return last;
    }

    private ClusterImage join(List<MetadataPart> parts) {
        TreeMap<Integer, BrokerEntry> brokers = new TreeMap<>();
        TreeMap<Integer, ShardEntry> shards = new TreeMap<>();
        long since = parts.get(0).getChangesSince();
        if (since != 0 && since != last.version()) {
            throw new IllegalStateException("received metadata changes since version " + since
                    + ", but the last received version is " + last.version());
        }
        ClusterImage before = since == 0 ? ClusterImage.EMPTY : last;
        TopicSet topics = since == 0 ? TopicSet.EMPTY : lastTopics;
        for (ByteString gone : parts.get(0).getGoneTopicsList()) {
            topics = topics.without(IdBytes.id(gone));
        }
        AccessRows.Builder access = AccessRows.newBuilder();
        ExchangeRows.Builder exchanges = ExchangeRows.newBuilder();
        ExchangeRows.Builder goneExchanges = ExchangeRows.newBuilder();
        NavigableMap<Long, Reassignment> reassignments =
                new TreeMap<>(before.layout().reassignments());
        parts.get(0).getGoneReassignmentsList().forEach(reassignments::remove);
        for (MetadataPart part : parts) {
            part.getReassignmentsList().forEach(row -> reassignments.put(row.getId(), LayoutCodec.reassignment(row)));
            access.mergeFrom(part.getAccess());
            exchanges.mergeFrom(part.getExchanges());
            goneExchanges.mergeFrom(part.getGoneExchanges());
            for (BrokerRow row : part.getBrokersList()) {
                brokers.put(row.getId(), MetadataCodec.broker(row));
            }
            for (ShardRow row : part.getShardsList()) {
                shards.put(row.getId(), MetadataCodec.shard(row));
            }
            for (TopicRow row : part.getTopicsList()) {
                topics = topics.with(MetadataCodec.topic(row));
            }
        }
        var cluster = parts.get(0).getCluster();
        return new ClusterImage(
                cluster.getClusterId().isEmpty() ? null : IdBytes.id(cluster.getClusterId()),
                cluster.getVersion(),
                brokers,
                shards,
                topics,
                MetadataCodec.slots(cluster),
                cluster.getNextProducerId(),
                MetadataCodec.formats(cluster),
                parts.get(0).hasAccess() ? AccessCodec.image(access.build()) : before.access(),
                ExchangeCodec.apply(before.namespaces(), exchanges.build(), goneExchanges.build()),
                LayoutCodec.layout(cluster.getLayout(), reassignments),
                before.quotas()
                        .with(QuotaCodec.changes(parts.stream()
                                .flatMap(part -> part.getQuotasList().stream())
                                .toList())),
                BackupCodec.state(cluster.getBackups()),
                MirrorCodec.links(cluster.getLinksList()),
                cluster.getRecoveredMillis());
    }
}
