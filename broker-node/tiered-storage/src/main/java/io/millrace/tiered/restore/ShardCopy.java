package io.millrace.tiered.restore;

import com.google.protobuf.ByteString;
import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.replication.state.PartitionId;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The second pass over one shard's snapshot. It gives the entries of each restored partition the ids of this cluster, and
 * passes them to the writer of the partition's new shard. Used once.
 */
final class ShardCopy implements Consumer<SnapshotEntry> {
    private final RestoreMapping mapping;
    private final Inventory inventory;
    private final Target target;
    private final PartitionSections sections;
    private long snapshotMicros;
    private @Nullable Open open;

    /**
     * The cluster that is written.
     *
     * @param topics by id
     * @param groups their ids, by those of the source
     * @param repositories their numbers, by those of the source
     * @param writers by shard
     */
    record Target(
            Function<UUID, Topic> topics,
            Map<ByteString, UUID> groups,
            IntUnaryOperator repositories,
            IntFunction<RowWriter> writers,
            RestoredGaps gaps) {}

    /** @param topic of this cluster */
    private record Open(Topic topic, PartitionId id, RowWriter writer, boolean hasRecords, long skippedOffsets) {}

    ShardCopy(RestoreMapping mapping, Inventory inventory, Target target, int sourceShard) {
        this.mapping = mapping;
        this.inventory = inventory;
        this.target = target;
        this.sections = new PartitionSections(mapping, sourceShard);
    }

    @Override
    public void accept(SnapshotEntry entry) {
        PartitionSections.Section section = sections.of(entry);
        if (section == null || entry.hasPartition()) {
            finish();
        }
        if (entry.hasShard()) {
            snapshotMicros = entry.getShard().getTimeMicros();
        } else if (section != null && entry.hasPartition()) {
            begin(section);
        } else if (open != null) {
            copy(entry, open);
        }
    }

    /** Completes the open partition. Called after the last entry, too. */
    void finish() {
        if (open != null) {
            open.writer().end(open.id(), open.skippedOffsets());
            open = null;
        }
    }

    private void begin(PartitionSections.Section section) {
        Topic topic = target.topics().apply(mapping.id(section.topic().id()));
        SnapshotEntry.Partition.Builder partition =
                section.partition().toBuilder().setTopicId(IdBytes.of(topic.id()));
        if (!inventory.hasRecords(section)) {
            partition.setLogStart(partition.getLogEnd()).setLastStableOffset(partition.getLogEnd());
        }
        Topic.Link link = topic.partitions().get(partition.getNumber()).chain().get(0);
        RowWriter writer = target.writers().apply(link.shard());
        writer.begin(partition.build(), link.epochBase(), snapshotMicros);
        open = new Open(
                topic,
                new PartitionId(topic.id(), partition.getNumber()),
                writer,
                inventory.hasRecords(section),
                target.gaps().size(topic.qualifiedName(), section.partition()));
    }

    private void copy(SnapshotEntry entry, Open partition) {
        SnapshotEntry.Builder copy = entry.toBuilder();
        boolean isKept = switch (entry.getEntryCase()) {
            case BLOCK -> {
                copy.getBlockBuilder()
                        .setRepository(target.repositories()
                                .applyAsInt(entry.getBlock().getRepository()));
                yield inventory.isIntact(entry.getBlock());
            }
            case ABORTED, COMPACTION -> partition.hasRecords();
            case EPOCH -> true;
            case POSITION ->
                group(entry.getPosition().getGroupId())
                        .map(copy.getPositionBuilder()::setGroupId)
                        .isPresent();
            case QUEUE_ROW ->
                queue(entry.getQueueRow().getQueueId(), partition)
                        .map(copy.getQueueRowBuilder()::setQueueId)
                        .isPresent();
            case OPEN_TRANSACTION -> {
                copy.setOpenTransaction(translated(entry.getOpenTransaction(), partition));
                partition
                        .writer()
                        .endTransaction(
                                entry.getOpenTransaction().getProducerId(),
                                inventory.commits(entry.getOpenTransaction()));
                yield true;
            }
            default -> false;
        };
        if (isKept) {
            partition.writer().add(copy.build());
        }
    }

    private SnapshotEntry.OpenTransaction.Builder translated(SnapshotEntry.OpenTransaction open, Open partition) {
        SnapshotEntry.OpenTransaction.Builder copy = open.toBuilder().clearConsumers();
        for (ByteString consumer : open.getConsumersList()) {
            group(consumer).or(() -> queue(consumer, partition)).ifPresent(copy::addConsumers);
        }
        return partition.hasRecords() ? copy : copy.setFirstOffset(-1);
    }

    private Optional<ByteString> group(ByteString former) {
        return Optional.ofNullable(target.groups().get(former)).map(IdBytes::of);
    }

    private Optional<ByteString> queue(ByteString former, Open partition) {
        UUID id = mapping.id(IdBytes.id(former));
        return Optional.ofNullable(partition.topic().queueWithId(id)).map(queue -> IdBytes.of(id));
    }
}
