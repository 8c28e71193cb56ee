package io.millrace.replication.state;

import io.millrace.replication.state.apply.BatchReplacement;
import io.millrace.replication.state.expiry.ProducerExpiry;
import io.millrace.replication.state.queue.QueueChange;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A change of a shard's state, contained in an entry beside appends. Every command is a total function: it answers a
 * {@link CommandResult} and never throws. It is idempotent: it may be sent twice.
 */
public sealed interface ShardCommand {

    /**
     * Creates partitions. One that exists (by topic id and number) keeps its handle and state. Answers
     * {@link CommandResult.PartitionsCreated}.
     */
    record CreatePartitions(List<NewPartition> partitions) implements ShardCommand {
        public CreatePartitions {
            partitions = List.copyOf(partitions);
        }
    }

    /**
     * A partition to be created.
     *
     * @param epochBase leader epoch = base + Raft term; at least 0
     * @param firstOffset first offset of this element of the partition's chain
     */
    record NewPartition(PartitionId id, int epochBase, long firstOffset) {}

    /**
     * Deletes rows of a topic's partitions; their bytes are dead. The command is sent again until no row is left. Until
     * then, the remaining state is consistent: a partition without its oldest extents begins after them. Answers
     * {@link CommandResult.PartitionsDropped}.
     *
     * @param maxRows maximum number of rows that one apply deletes, so that it stays short; the few rows of leader
     *     epochs do not count. 0: no limit
     */
    record DropPartitions(UUID topic, int maxRows) implements ShardCommand {
        /** One apply of this size takes some tens of milliseconds. */
        public static final int ROWS_AT_ONCE = 10_000;

        public DropPartitions(UUID topic) {
            this(topic, ROWS_AT_ONCE);
        }
    }

    /**
     * Raises the log start of a partition: records below it are permanently deleted. The log start never falls; a lower
     * offset changes nothing. The proposer ensures that one apply does not drop too many extents. Answers
     * {@link CommandResult.PartitionTrimmed}.
     */
    record TrimPartition(PartitionId partition, long logStart) implements ShardCommand {}

    /**
     * Creates a group. If one with that name exists, the answer contains its id. Answers
     * {@link CommandResult.GroupCreated}.
     */
    record CreateGroup(String name, UUID group) implements ShardCommand {}

    /**
     * Closes a group to new members. Its state in this shard and others is deleted next. Answers
     * {@link CommandResult.GroupChanged}.
     */
    record RetireGroup(UUID group) implements ShardCommand {}

    /**
     * Stores where a group begins to read topics. An earlier subscription to the same topic is kept. Answers
     * {@link CommandResult.GroupChanged}.
     */
    record Subscribe(UUID group, List<Subscription> subscriptions) implements ShardCommand {
        public Subscribe {
            subscriptions = List.copyOf(subscriptions);
        }
    }

    /**
     * Assigns partitions of a group to owners. Each partition is decided separately: an epoch never falls, and has one
     * owner, who may release the partition. Answers {@link CommandResult.OwnersSet}.
     *
     * @param gone partitions of deleted topics, whose owners are deleted
     */
    record SetOwners(UUID group, List<NewOwner> owners, List<PartitionId> gone) implements ShardCommand {
        public SetOwners {
            owners = List.copyOf(owners);
            gone = List.copyOf(gone);
        }
    }

    /** @param owner null: the owner of this epoch releases the partition */
    record NewOwner(
            PartitionId partition, long epoch, @Nullable UUID owner) {}

    /**
     * Assigns an instance name to a member, or releases it. Answers {@link CommandResult.GroupChanged}.
     *
     * @param member null: the name is released; {@code sessionMillis} is then 0
     */
    record NameInstance(UUID group, String name, @Nullable UUID member, long sessionMillis) implements ShardCommand {}

    /**
     * Pauses partitions of a group, so that they have no owner, or resumes them. Answers
     * {@link CommandResult.GroupChanged}.
     */
    record PausePartitions(UUID group, List<PartitionId> partitions, boolean paused) implements ShardCommand {
        public PausePartitions {
            partitions = List.copyOf(partitions);
        }
    }

    /**
     * Replaces the members of a group of Kafka's classic protocol. The entry's payload contains them. Refused while the
     * group has members of the native protocol. Answers {@link CommandResult.GroupChanged}.
     *
     * @param generation never falls
     * @param count number of members
     * @param length of the payload in bytes
     */
    record PutMembers(UUID group, int generation, int count, int length) implements ShardCommand {}

    /**
     * Sets positions of a group, also to lower offsets, and creates missing ones. All are set, or none. Answers
     * {@link CommandResult.PositionsStored}.
     *
     * @param generation becomes the owner epoch of the positions. A position with a higher one refuses the command
     */
    record StorePositions(UUID group, long generation, List<StoredPosition> positions) implements ShardCommand {
        public StorePositions {
            positions = List.copyOf(positions);
        }
    }

    /**
     * A position to be stored.
     *
     * @param position negative: the position is deleted
     * @param leaderEpoch of the last record before the position; -1: not known
     * @param metadata at most {@link Position#MAX_METADATA_BYTES} in UTF-8
     */
    record StoredPosition(PartitionId partition, long position, int leaderEpoch, String metadata) {}

    /** Deletes positions of a group. Answers {@link CommandResult.PositionsStored}. */
    record DropPositions(UUID group, List<PartitionId> partitions) implements ShardCommand {
        public DropPositions {
            partitions = List.copyOf(partitions);
        }
    }

    /** Deletes a group's rows and all its positions in this shard. Answers {@link CommandResult.GroupDropped}. */
    record DropGroup(UUID group) implements ShardCommand {}

    /**
     * Creates the first position of a group on a partition; an existing one is kept. Answers
     * {@link CommandResult.PositionInitialised}.
     */
    record InitPosition(int partition, UUID group, long position) implements ShardCommand {}

    /**
     * Claims a position for a member. Answers {@link CommandResult.PositionClaimed}.
     *
     * @param ownerEpoch 0: the current epoch + 1
     */
    record ClaimPosition(int partition, UUID group, UUID member, long ownerEpoch) implements ShardCommand {}

    /**
     * Moves a position forward on behalf of its owner. Answers {@link CommandResult.PositionCommitted}.
     *
     * @param leaderEpoch of the last record before the position; -1: not known
     * @param metadata at most {@link Position#MAX_METADATA_BYTES} in UTF-8
     * @param checked the commit was checked before the proposal, because other parts of the entry depend on it: it
     *     cannot be refused any more
     */
    record CommitPosition(
            int partition,
            UUID group,
            long ownerEpoch,
            long position,
            int leaderEpoch,
            String metadata,
            boolean checked)
            implements ShardCommand {
        public CommitPosition(
                int partition, UUID group, long ownerEpoch, long position, int leaderEpoch, String metadata) {
            this(partition, group, ownerEpoch, position, leaderEpoch, metadata, false);
        }
    }

    /**
     * Resets a position, forward or back, and revokes its owner. Answers {@link CommandResult.PositionSet}.
     *
     * @param ownerEpoch higher than the current one; 0: the current one + 1
     */
    record SetPosition(int partition, UUID group, long ownerEpoch, long position) implements ShardCommand {}

    /**
     * Discards the state of producers whose last batch is older than a shard time. The command names the producers, so
     * that an apply checks no others: see {@link ProducerExpiry}. Answers {@link CommandResult.ProducersExpired}.
     */
    record ExpireProducers(long beforeMicros, List<ProducerKey> producers) implements ShardCommand {
        public ExpireProducers {
            producers = List.copyOf(producers);
        }
    }

    /** The key of a producer's state on a partition, given by its handle. */
    record ProducerKey(int partition, long producerId) {}

    /**
     * Changes the state of a work queue on a partition. Answers {@link CommandResult.QueueChanged}.
     *
     * @param number {@link #ALL}: all partitions of the topic in this shard; the answer is that of the last one
     */
    record OnQueue(UUID topic, int number, UUID queue, QueueChange change) implements ShardCommand {
        public static final int ALL = -1;

        public OnQueue(PartitionId partition, UUID queue, QueueChange change) {
            this(partition.topic(), partition.number(), queue, change);
        }
    }

    /**
     * Makes every replica record the contents of its partitions at this entry. So replicas can be compared however fast
     * the shard is written. Changes no row. Answers {@link CommandResult.SumsTaken}.
     *
     * @param id chosen by the caller, who requests the sums from the replicas by it
     */
    record TakeSums(UUID id) implements ShardCommand {}

    /**
     * Replaces all stored batches of a partition between two offsets by one run of batches, or by nothing. So records
     * are removed on all replicas alike. The entry's payload contains the batches, after those of its parts. Answers
     * {@link CommandResult.BatchesReplaced}.
     *
     * @param from base offset of the first extent that is replaced
     * @param to last offset of the last extent that is replaced
     * @param seen {@link BatchReplacement#digest} of the extents; if it has changed, nothing is replaced
     * @param baseOffset of the new batches; it and {@code lastOffset} are within the extents that are replaced
     * @param length of the new batches in bytes; 0: there are none
     */
    record ReplaceBatches(
            int partition,
            long from,
            long to,
            long seen,
            long baseOffset,
            long lastOffset,
            int length,
            int batches,
            int records)
            implements ShardCommand {
        /** Creates a command that removes the batches without a replacement. */
        public static ReplaceBatches byNothing(int partition, long from, long to, long seen) {
            return new ReplaceBatches(partition, from, to, seen, 0, 0, 0, 0, 0);
        }

        /** Returns whether the fields are consistent. */
        public boolean isSound() {
            return length == 0
                    ? batches == 0 && records == 0
                    : length > 0
                            && batches > 0
                            && records >= 0
                            && from <= baseOffset
                            && baseOffset <= lastOffset
                            && lastOffset <= to;
        }
    }

    /**
     * Records that a compaction has covered a partition. Answers {@link CommandResult.CompactionMarked}.
     *
     * @param to first offset that it has not covered
     * @param bytes stored below {@code to}
     * @param tombstonesBelow tombstones below this offset wait for their removal; 0: there are none
     */
    record MarkCompacted(int partition, long to, long bytes, long tombstonesBelow) implements ShardCommand {}

    /**
     * Orders every replica to remove from its disk all bytes that are dead at this entry. Each replica does so in its
     * own time. Changes no row that replicas share. Answers {@link CommandResult.ErasureOrdered}.
     */
    record OrderErasure() implements ShardCommand {}

    /**
     * Fills space in the log and has no other effect. So the current segment files and the current part of the Raft log
     * are completed, and can be deleted. It has {@link #PAYLOAD_BYTES} of payload. Answers
     * {@link CommandResult.LogFilled}.
     *
     * @param headerBytes size of the command in the Raft log
     */
    record FillLog(int headerBytes) implements ShardCommand {
        static final int PAYLOAD_BYTES = 1;

        /** Close to the maximum size of an entry. */
        public static final int MOST = 96 << 10;

        /** Returns the payload of the command. */
        public static ByteBuffer payload() {
            return ByteBuffer.allocate(PAYLOAD_BYTES);
        }
    }
}
