package io.millrace.tiered.restore;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.objects.format.Manifest;
import io.millrace.protocol.Faults;
import io.millrace.replay.Splits;
import io.millrace.replication.state.Retention;
import io.millrace.storage.index.ExtentRow;
import io.millrace.tiered.admin.BackupMessages;
import io.millrace.v1.RestoreSummary;
import io.millrace.v1.RestoreSummary.Damage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The first pass over the snapshots of a restore point. It verifies them, compares their blocks with listings of the
 * packs, and collects what the second pass needs from all shards. It changes nothing. Not thread safe.
 */
final class Inventory {
    /** Each reassignment that the source made after the restore point added 32,768 to a partition's leader epoch. */
    private static final int EPOCH_GAP = 1_000_000;

    /** Leaves room for the terms of the partition's shard. */
    private static final int MAX_EPOCH_BASE = Integer.MAX_VALUE - (1 << 24);

    private static final int NAMED_RANGES = 3;
    private static final int MAX_DAMAGE = 100;
    private static final int MAX_TOPICS = 1_000;

    private final RestorePoint point;
    private final RestoreMapping mapping;
    private final PackListing packs;
    private final Map<UUID, Totals> totals = new HashMap<>();
    private final Map<ByteString, SnapshotEntry.Group> groups = new HashMap<>();
    private final Set<ByteString> groupsWithPositions = new HashSet<>();
    private final Set<SnapshotEntry.CommitDecision> decisions = new HashSet<>();
    private final Map<Integer, Long> newestPacks = new HashMap<>();
    private final Set<SnapshotEntry.Partition> partlyBackedUp = new HashSet<>();
    private final List<Damage> damage = new ArrayList<>();
    private long damagedRanges;

    private static final class Totals {
        /** By partition; only of a topic with splits. */
        private final Map<Integer, Long> logEnds = new HashMap<>();

        private int partitions;
        private long records;
        private long bytes;
        private int leaderEpoch;
        private long oldestBlockMillis = Long.MAX_VALUE;

        /** The bytes of the current partition after its first block; -1: it has had no block yet. */
        private long laterBytes;

        private long mostLaterBytes;
    }

    private Inventory(RestorePoint point, RestoreMapping mapping, PackListing packs) {
        this.point = point;
        this.mapping = mapping;
        this.packs = packs;
    }

    /** Blocks on the object store. */
    static Inventory of(RestorePoint point, RestoreMapping mapping) {
        return of(point, mapping, new PackListing(point));
    }

    /** @param packs may have the results of reading them */
    static Inventory of(RestorePoint point, RestoreMapping mapping, PackListing packs) {
        Inventory inventory = new Inventory(point, mapping, packs);
        point.manifest().shards().forEach(inventory::read);
        for (Topic topic : mapping.topics()) {
            if (!topic.isGrowing()
                    && inventory.totals(topic).partitions != topic.partitions().size()) {
                throw point.invalid("its snapshots lack partitions of topic " + topic.qualifiedName());
            }
        }
        return inventory;
    }

    private void read(Manifest.ShardSnapshot shard) {
        PartitionSections sections = new PartitionSections(mapping, shard.shard());
        point.read(shard, entry -> {
            PartitionSections.Section section = sections.of(entry);
            if (section != null) {
                count(section, entry);
            } else if (entry.hasDecision()) {
                decisions.add(entry.getDecision());
            } else if (entry.hasGroup()
                    && point.image()
                                    .homeShard(
                                            QualifiedName.ofKey(entry.getGroup().getName()))
                            == shard.shard()) {
                groups.put(entry.getGroup().getId(), entry.getGroup());
            }
        });
    }

    private void count(PartitionSections.Section section, SnapshotEntry entry) {
        Totals sums = totals(section.topic());
        if (entry.hasPartition()) {
            sums.partitions++;
            if (!section.topic().splits().isEmpty()) {
                sums.logEnds.put(
                        entry.getPartition().getNumber(), entry.getPartition().getLogEnd());
            }
            sums.laterBytes = -1;
            sums.leaderEpoch = Math.max(sums.leaderEpoch, entry.getPartition().getLeaderEpoch());
        } else if (entry.hasPosition()) {
            groupsWithPositions.add(entry.getPosition().getGroupId());
        } else if (entry.hasMissing() && section.isBackedUp()) {
            SnapshotEntry.MissingRange range = entry.getMissing();
            damaged(section, range.getBaseOffset(), range.getLastOffset(), "the records were not backed up");
        } else if (entry.hasBlock()) {
            SnapshotEntry.Block block = entry.getBlock();
            String defect = packs.defect(block);
            if (defect == null) {
                long readable = block.getLastOffset() + 1 - section.partition().getLogStart();
                sums.records += Math.min(block.getRecords(), readable);
                sums.bytes += block.getLength();
                sums.laterBytes = sums.laterBytes < 0 ? 0 : sums.laterBytes + block.getLength();
                sums.mostLaterBytes = Math.max(sums.mostLaterBytes, sums.laterBytes);
                if (block.getAppendedMillis() != ExtentRow.UNKNOWN) {
                    sums.oldestBlockMillis = Math.min(sums.oldestBlockMillis, block.getAppendedMillis());
                }
                newestPacks.merge(block.getRepository(), block.getPackNumber(), Math::max);
                if (!section.isBackedUp()) {
                    partlyBackedUp.add(section.partition());
                }
            } else {
                damaged(section, block.getBaseOffset(), block.getLastOffset(), defect);
            }
        }
    }

    private void damaged(PartitionSections.Section section, long first, long last, String cause) {
        if (damagedRanges++ < MAX_DAMAGE) {
            SnapshotEntry.Partition partition = section.partition();
            damage.add(Damage.newBuilder()
                    .setTopic(section.topic().qualifiedName().toString())
                    .setPartition(partition.getNumber())
                    .setFirstOffset(Math.max(first, partition.getLogStart()))
                    .setLastOffset(last)
                    .setCause(cause)
                    .build());
        }
    }

    static String describe(Damage range) {
        return "topic " + range.getTopic() + ", partition " + range.getPartition() + ", offsets "
                + range.getFirstOffset() + " to " + range.getLastOffset() + ": " + range.getCause();
    }

    private Totals totals(Topic topic) {
        return totals.computeIfAbsent(topic.id(), any -> new Totals());
    }

    /** @throws io.millrace.error.FaultException CORRUPT if records cannot be restored, unless they may be skipped */
    void requireUsable() {
        if (damagedRanges > 0 && !mapping.restore().getSkipsDamaged()) {
            throw Faults.failed(
                    ErrorCode.CORRUPT,
                    "backup",
                    "Cannot restore " + damagedRanges + " range(s) of records from " + point + ": "
                            + damage.stream()
                                    .limit(NAMED_RANGES)
                                    .map(Inventory::describe)
                                    .collect(Collectors.joining("; "))
                            + ". Use --dry-run to list the ranges. Put the objects back, choose another restore point"
                            + " with --at, or use --skip-damaged.");
        }
    }

    /** A partition is restored empty if its backup is off, and it has no block from before that. */
    boolean hasRecords(PartitionSections.Section section) {
        return section.isBackedUp() || partlyBackedUp.contains(section.partition());
    }

    /** Returns whether a retention would delete a block of a topic as soon as it is restored. */
    boolean exceeds(Topic topic, Retention limits) {
        Totals sums = totals(topic);
        return point.manifest().shardMillis() - sums.oldestBlockMillis >= limits.millis()
                || sums.mostLaterBytes >= limits.bytes();
    }

    boolean isIntact(SnapshotEntry.Block block) {
        return packs.defect(block) == null;
    }

    /** Returns a base above every leader epoch that a client of the source may have seen. */
    int epochBase(Topic topic) {
        int stored = totals(topic).leaderEpoch;
        long highest = topic.partitions().stream()
                .flatMap(partition -> partition.chain().stream())
                .mapToInt(Topic.Link::epochBase)
                .reduce(stored, Math::max);
        return (int) Math.max(stored + 1L, Math.min(MAX_EPOCH_BASE, highest + EPOCH_GAP));
    }

    /** Returns the splits that the stored partitions have reached. Those of a mirror can be ahead of its records. */
    Splits reachedSplits(Topic topic) {
        return topic.splits().endingAt(number -> totals(topic).logEnds.getOrDefault(number, 0L));
    }

    /** Returns the groups to restore. With a single topic, these are the groups that have read it. */
    Collection<SnapshotEntry.Group> groups() {
        if (!mapping.restore().hasTopic()) {
            return groups.values();
        }
        Set<String> shareGroups = new HashSet<>();
        for (Topic topic : mapping.topics()) {
            topic.queues().values().stream()
                    .filter(queue -> !queue.group().isEmpty())
                    .forEach(queue -> shareGroups.add(
                            topic.namespace().qualify(queue.group()).key()));
        }
        return groups.values().stream()
                .filter(group -> groupsWithPositions.contains(group.getId()) || shareGroups.contains(group.getName()))
                .toList();
    }

    boolean commits(SnapshotEntry.OpenTransaction open) {
        return decisions.contains(SnapshotEntry.CommitDecision.newBuilder()
                .setProducerId(open.getProducerId())
                .setNumber(open.getNumber())
                .build());
    }

    /** Returns the highest number of a pack that the restore needs, by the source's number of its repository. */
    Map<Integer, Long> newestPacks() {
        return newestPacks;
    }

    RestoreSummary plan(int users, List<String> warnings) {
        List<RestoreSummary.Topic> topics =
                mapping.topics().stream().map(this::summary).toList();
        return RestoreSummary.newBuilder()
                .setRepository(point.repository().id())
                .setRestorePoint(BackupMessages.point(point.manifest().id()))
                .addAllTopics(Iterables.limit(topics, MAX_TOPICS))
                .setTopicCount(topics.size())
                .setPartitions(topics.stream()
                        .mapToLong(RestoreSummary.Topic::getPartitions)
                        .sum())
                .setRecords(topics.stream()
                        .mapToLong(RestoreSummary.Topic::getRecords)
                        .sum())
                .setBytes(topics.stream()
                        .mapToLong(RestoreSummary.Topic::getBytes)
                        .sum())
                .setGroups(groups().size())
                .setUsers(users)
                .addAllDamage(damage)
                .setDamagedRanges(damagedRanges)
                .addAllWarnings(warnings)
                .addAllWarnings(packs.warnings())
                .build();
    }

    private RestoreSummary.Topic summary(Topic topic) {
        return RestoreSummary.Topic.newBuilder()
                .setName(mapping.name(topic).toString())
                .setPartitions(topic.partitions().size())
                .setQueues(topic.queues().size())
                .setRecords(totals(topic).records)
                .setBytes(totals(topic).bytes)
                .build();
    }
}
