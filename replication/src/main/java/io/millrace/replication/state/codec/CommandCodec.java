package io.millrace.replication.state.codec;

import com.google.protobuf.ByteString;
import io.millrace.protocol.UnknownFields;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.ClaimPosition;
import io.millrace.replication.state.ShardCommand.CommitPosition;
import io.millrace.replication.state.ShardCommand.CreateGroup;
import io.millrace.replication.state.ShardCommand.CreatePartitions;
import io.millrace.replication.state.ShardCommand.DropGroup;
import io.millrace.replication.state.ShardCommand.DropPartitions;
import io.millrace.replication.state.ShardCommand.DropPositions;
import io.millrace.replication.state.ShardCommand.ExpireProducers;
import io.millrace.replication.state.ShardCommand.FillLog;
import io.millrace.replication.state.ShardCommand.InitPosition;
import io.millrace.replication.state.ShardCommand.MarkCompacted;
import io.millrace.replication.state.ShardCommand.NameInstance;
import io.millrace.replication.state.ShardCommand.NewOwner;
import io.millrace.replication.state.ShardCommand.NewPartition;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.ShardCommand.OrderErasure;
import io.millrace.replication.state.ShardCommand.PausePartitions;
import io.millrace.replication.state.ShardCommand.ProducerKey;
import io.millrace.replication.state.ShardCommand.PutMembers;
import io.millrace.replication.state.ShardCommand.ReplaceBatches;
import io.millrace.replication.state.ShardCommand.RetireGroup;
import io.millrace.replication.state.ShardCommand.SetOwners;
import io.millrace.replication.state.ShardCommand.SetPosition;
import io.millrace.replication.state.ShardCommand.StorePositions;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import io.millrace.replication.state.ShardCommand.Subscribe;
import io.millrace.replication.state.ShardCommand.TakeSums;
import io.millrace.replication.state.ShardCommand.TrimPartition;
import io.millrace.replication.state.Subscription;
import io.millrace.replication.state.UnknownEntryException;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueChangeCodec;
import io.millrace.replication.state.row.RowBytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Encodes and decodes commands as {@code millrace.internal.v1.ShardCommand}, in entries and between brokers. Strict: a
 * command that this version does not understand is an {@link UnknownEntryException}. Pure.
 */
public final class CommandCodec {
    private CommandCodec() {}

    public static io.millrace.internal.v1.ShardCommand encode(ShardCommand command) {
        io.millrace.internal.v1.ShardCommand.Builder out = io.millrace.internal.v1.ShardCommand.newBuilder();
        if (command instanceof CreatePartitions c) {
            io.millrace.internal.v1.CreatePartitions.Builder list =
                    io.millrace.internal.v1.CreatePartitions.newBuilder();
            for (NewPartition made : c.partitions()) {
                list.addPartitionsBuilder()
                        .setTopicId(bytes(made.id().topic()))
                        .setNumber(made.id().number())
                        .setEpochBase(made.epochBase())
                        .setFirstOffset(made.firstOffset());
            }
            out.setCreatePartitions(list);
        } else if (command instanceof DropPartitions c) {
            out.getDropPartitionsBuilder().setTopicId(bytes(c.topic())).setMaxRows(c.maxRows());
        } else if (command instanceof CreateGroup c) {
            out.getCreateGroupBuilder().setName(c.name()).setGroupId(bytes(c.group()));
        } else if (command instanceof DropGroup c) {
            out.getDropGroupBuilder().setGroupId(bytes(c.group()));
        } else if (command instanceof InitPosition c) {
            out.getInitPositionBuilder()
                    .setPartition(c.partition())
                    .setGroupId(bytes(c.group()))
                    .setPosition(c.position());
        } else if (command instanceof ClaimPosition c) {
            out.getClaimPositionBuilder()
                    .setPartition(c.partition())
                    .setGroupId(bytes(c.group()))
                    .setMemberId(bytes(c.member()))
                    .setOwnerEpoch(c.ownerEpoch());
        } else if (command instanceof CommitPosition c) {
            out.getCommitPositionBuilder()
                    .setPartition(c.partition())
                    .setGroupId(bytes(c.group()))
                    .setOwnerEpoch(c.ownerEpoch())
                    .setPosition(c.position())
                    .setLeaderEpoch(c.leaderEpoch())
                    .setMetadata(c.metadata())
                    .setChecked(c.checked());
        } else if (command instanceof SetPosition c) {
            out.getSetPositionBuilder()
                    .setPartition(c.partition())
                    .setGroupId(bytes(c.group()))
                    .setOwnerEpoch(c.ownerEpoch())
                    .setPosition(c.position());
        } else if (command instanceof RetireGroup c) {
            out.getRetireGroupBuilder().setGroupId(bytes(c.group()));
        } else if (command instanceof Subscribe c) {
            io.millrace.internal.v1.Subscribe.Builder list =
                    out.getSubscribeBuilder().setGroupId(bytes(c.group()));
            c.subscriptions().forEach(one -> list.addSubscriptions(subscription(one)));
        } else if (command instanceof SetOwners c) {
            io.millrace.internal.v1.SetOwners.Builder list =
                    out.getSetOwnersBuilder().setGroupId(bytes(c.group()));
            for (NewOwner one : c.owners()) {
                io.millrace.internal.v1.NewOwner.Builder owner = list.addOwnersBuilder()
                        .setPartition(partition(one.partition()))
                        .setEpoch(one.epoch());
                if (one.owner() != null) {
                    owner.setOwner(bytes(one.owner()));
                }
            }
            c.gone().forEach(one -> list.addGone(partition(one)));
        } else if (command instanceof NameInstance c) {
            io.millrace.internal.v1.NameInstance.Builder named = out.getNameInstanceBuilder()
                    .setGroupId(bytes(c.group()))
                    .setName(c.name())
                    .setSessionMillis(c.sessionMillis());
            if (c.member() != null) {
                named.setMemberId(bytes(c.member()));
            }
        } else if (command instanceof PausePartitions c) {
            io.millrace.internal.v1.PausePartitions.Builder list =
                    out.getPausePartitionsBuilder().setGroupId(bytes(c.group())).setPaused(c.paused());
            c.partitions().forEach(one -> list.addPartitions(partition(one)));
        } else if (command instanceof PutMembers c) {
            out.getPutMembersBuilder()
                    .setGroupId(bytes(c.group()))
                    .setGeneration(c.generation())
                    .setCount(c.count())
                    .setLength(c.length());
        } else if (command instanceof StorePositions c) {
            io.millrace.internal.v1.StorePositions.Builder list =
                    out.getStorePositionsBuilder().setGroupId(bytes(c.group())).setGeneration(c.generation());
            for (StoredPosition one : c.positions()) {
                list.addPositionsBuilder()
                        .setPartition(partition(one.partition()))
                        .setPosition(one.position())
                        .setLeaderEpoch(one.leaderEpoch())
                        .setMetadata(one.metadata());
            }
        } else if (command instanceof DropPositions c) {
            io.millrace.internal.v1.DropPositions.Builder list =
                    out.getDropPositionsBuilder().setGroupId(bytes(c.group()));
            c.partitions().forEach(one -> list.addPartitions(partition(one)));
        } else if (command instanceof ExpireProducers c) {
            io.millrace.internal.v1.ExpireProducers.Builder list =
                    out.getExpireProducersBuilder().setBeforeMicros(c.beforeMicros());
            for (ProducerKey producer : c.producers()) {
                list.addProducersBuilder().setPartition(producer.partition()).setProducerId(producer.producerId());
            }
        } else if (command instanceof OnQueue c) {
            io.millrace.internal.v1.QueueCommand.Builder queue =
                    out.getQueueBuilder().setTopicId(bytes(c.topic())).setQueueId(bytes(c.queue()));
            if (c.number() != OnQueue.ALL) {
                queue.setNumber(c.number());
            }
            QueueChangeCodec.encode(c.change(), queue);
        } else if (command instanceof TakeSums c) {
            out.getTakeSumsBuilder().setId(bytes(c.id()));
        } else if (command instanceof ReplaceBatches c) {
            out.getReplaceBatchesBuilder()
                    .setPartition(c.partition())
                    .setFrom(c.from())
                    .setTo(c.to())
                    .setSeen(c.seen())
                    .setBaseOffset(c.baseOffset())
                    .setLastOffset(c.lastOffset())
                    .setLength(c.length())
                    .setBatches(c.batches())
                    .setRecords(c.records());
        } else if (command instanceof MarkCompacted c) {
            out.getMarkCompactedBuilder()
                    .setPartition(c.partition())
                    .setTo(c.to())
                    .setBytes(c.bytes())
                    .setTombstonesBelow(c.tombstonesBelow());
        } else if (command instanceof OrderErasure) {
            out.setOrderErasure(io.millrace.internal.v1.OrderErasure.getDefaultInstance());
        } else if (command instanceof FillLog c) {
            out.getFillLogBuilder().setZeros(ByteString.copyFrom(new byte[c.headerBytes()]));
        } else if (command instanceof TrimPartition c) {
            out.getTrimPartitionBuilder().setPartition(partition(c.partition())).setLogStart(c.logStart());
        } else {
            throw new AssertionError("a command without a code: " + command);
        }
        return out.build();
    }

    public static ShardCommand decode(io.millrace.internal.v1.ShardCommand in) {
        HeaderCodec.refuseUnknownFields(UnknownFields.find(in));
        return decodeKnown(in);
    }

    /** Decodes a command that has no unknown fields. */
    static ShardCommand decodeKnown(io.millrace.internal.v1.ShardCommand in) {
        return switch (in.getCommandCase()) {
            case CREATE_PARTITIONS -> createPartitions(in.getCreatePartitions());
            case DROP_PARTITIONS -> dropPartitions(in.getDropPartitions());
            case CREATE_GROUP -> {
                io.millrace.internal.v1.CreateGroup c = in.getCreateGroup();
                yield new CreateGroup(c.getName(), uuid(c.getGroupId()));
            }
            case DROP_GROUP -> new DropGroup(uuid(in.getDropGroup().getGroupId()));
            case INIT_POSITION -> {
                io.millrace.internal.v1.InitPosition c = in.getInitPosition();
                yield new InitPosition(c.getPartition(), uuid(c.getGroupId()), c.getPosition());
            }
            case CLAIM_POSITION -> {
                io.millrace.internal.v1.ClaimPosition c = in.getClaimPosition();
                yield new ClaimPosition(
                        c.getPartition(), uuid(c.getGroupId()), uuid(c.getMemberId()), c.getOwnerEpoch());
            }
            case COMMIT_POSITION -> {
                io.millrace.internal.v1.CommitPosition c = in.getCommitPosition();
                yield new CommitPosition(
                        c.getPartition(),
                        uuid(c.getGroupId()),
                        c.getOwnerEpoch(),
                        c.getPosition(),
                        c.getLeaderEpoch(),
                        c.getMetadata(),
                        c.getChecked());
            }
            case SET_POSITION -> {
                io.millrace.internal.v1.SetPosition c = in.getSetPosition();
                yield new SetPosition(c.getPartition(), uuid(c.getGroupId()), c.getOwnerEpoch(), c.getPosition());
            }
            case RETIRE_GROUP -> new RetireGroup(uuid(in.getRetireGroup().getGroupId()));
            case SUBSCRIBE -> {
                io.millrace.internal.v1.Subscribe c = in.getSubscribe();
                yield new Subscribe(
                        uuid(c.getGroupId()),
                        c.getSubscriptionsList().stream()
                                .map(CommandCodec::subscription)
                                .toList());
            }
            case SET_OWNERS -> {
                io.millrace.internal.v1.SetOwners c = in.getSetOwners();
                yield new SetOwners(
                        uuid(c.getGroupId()),
                        c.getOwnersList().stream().map(CommandCodec::owner).toList(),
                        c.getGoneList().stream().map(CommandCodec::partition).toList());
            }
            case NAME_INSTANCE -> {
                io.millrace.internal.v1.NameInstance c = in.getNameInstance();
                yield new NameInstance(
                        uuid(c.getGroupId()),
                        c.getName(),
                        c.getMemberId().isEmpty() ? null : uuid(c.getMemberId()),
                        c.getSessionMillis());
            }
            case PAUSE_PARTITIONS -> {
                io.millrace.internal.v1.PausePartitions c = in.getPausePartitions();
                yield new PausePartitions(
                        uuid(c.getGroupId()),
                        c.getPartitionsList().stream()
                                .map(CommandCodec::partition)
                                .toList(),
                        c.getPaused());
            }
            case PUT_MEMBERS -> putMembers(in.getPutMembers());
            case STORE_POSITIONS -> {
                io.millrace.internal.v1.StorePositions c = in.getStorePositions();
                yield new StorePositions(
                        uuid(c.getGroupId()),
                        c.getGeneration(),
                        c.getPositionsList().stream().map(CommandCodec::stored).toList());
            }
            case DROP_POSITIONS -> {
                io.millrace.internal.v1.DropPositions c = in.getDropPositions();
                yield new DropPositions(
                        uuid(c.getGroupId()),
                        c.getPartitionsList().stream()
                                .map(CommandCodec::partition)
                                .toList());
            }
            case EXPIRE_PRODUCERS -> expireProducers(in.getExpireProducers());
            case QUEUE -> onQueue(in.getQueue());
            case TAKE_SUMS -> new TakeSums(uuid(in.getTakeSums().getId()));
            case REPLACE_BATCHES -> replaceBatches(in.getReplaceBatches());
            case MARK_COMPACTED -> {
                io.millrace.internal.v1.MarkCompacted c = in.getMarkCompacted();
                yield new MarkCompacted(c.getPartition(), c.getTo(), c.getBytes(), c.getTombstonesBelow());
            }
            case ORDER_ERASURE -> new OrderErasure();
            case FILL_LOG -> new FillLog(in.getFillLog().getZeros().size());
            case TRIM_PARTITION -> {
                io.millrace.internal.v1.TrimPartition c = in.getTrimPartition();
                yield new TrimPartition(partition(c.getPartition()), c.getLogStart());
            }
            case COMMAND_NOT_SET ->
                throw new UnknownEntryException("an entry with a command that this version does not know");
        };
    }

    private static OnQueue onQueue(io.millrace.internal.v1.QueueCommand in) {
        QueueChange change = QueueChangeCodec.decode(in);
        if (change == null) {
            throw new UnknownEntryException("a change of a queue that this version does not know");
        }
        return new OnQueue(
                uuid(in.getTopicId()), in.hasNumber() ? in.getNumber() : OnQueue.ALL, uuid(in.getQueueId()), change);
    }

    private static CreatePartitions createPartitions(io.millrace.internal.v1.CreatePartitions in) {
        List<NewPartition> partitions = new ArrayList<>(in.getPartitionsCount());
        for (io.millrace.internal.v1.NewPartition made : in.getPartitionsList()) {
            if (made.getNumber() < 0) {
                throw new UnknownEntryException("partition number " + made.getNumber());
            }
            PartitionId id = new PartitionId(uuid(made.getTopicId()), made.getNumber());
            partitions.add(new NewPartition(id, made.getEpochBase(), made.getFirstOffset()));
        }
        return new CreatePartitions(partitions);
    }

    private static DropPartitions dropPartitions(io.millrace.internal.v1.DropPartitions in) {
        if (in.getMaxRows() < 0) {
            throw new UnknownEntryException("a drop of " + in.getMaxRows() + " rows");
        }
        return new DropPartitions(uuid(in.getTopicId()), in.getMaxRows());
    }

    private static ExpireProducers expireProducers(io.millrace.internal.v1.ExpireProducers in) {
        List<ProducerKey> producers = new ArrayList<>(in.getProducersCount());
        for (io.millrace.internal.v1.ProducerKey producer : in.getProducersList()) {
            producers.add(new ProducerKey(producer.getPartition(), producer.getProducerId()));
        }
        return new ExpireProducers(in.getBeforeMicros(), producers);
    }

    private static ReplaceBatches replaceBatches(io.millrace.internal.v1.ReplaceBatches in) {
        ReplaceBatches command = new ReplaceBatches(
                in.getPartition(),
                in.getFrom(),
                in.getTo(),
                in.getSeen(),
                in.getBaseOffset(),
                in.getLastOffset(),
                in.getLength(),
                in.getBatches(),
                in.getRecords());
        if (!command.isSound()) {
            throw new UnknownEntryException("a replacement that cannot be: " + command);
        }
        return command;
    }

    private static io.millrace.internal.v1.Subscription subscription(Subscription one) {
        io.millrace.internal.v1.Subscription.Builder out = io.millrace.internal.v1.Subscription.newBuilder()
                .setTopic(one.topic())
                .setPartitions(one.partitions())
                .setStart(one.start().number())
                .setValue(one.value());
        if (one.topicId() != null) {
            out.setTopicId(bytes(one.topicId()));
        }
        return out.build();
    }

    private static Subscription subscription(io.millrace.internal.v1.Subscription in) {
        Subscription.Start start = Subscription.Start.of(in.getStart());
        if (start == null) {
            throw new UnknownEntryException("a subscription with start " + in.getStart());
        }
        return new Subscription(
                in.getTopic(),
                in.getTopicId().isEmpty() ? null : uuid(in.getTopicId()),
                in.getPartitions(),
                start,
                in.getValue());
    }

    private static NewOwner owner(io.millrace.internal.v1.NewOwner in) {
        UUID owner = in.getOwner().isEmpty() ? null : uuid(in.getOwner());
        if (in.getEpoch() < (owner == null ? 0 : 1)) {
            throw new UnknownEntryException("an owner under epoch " + in.getEpoch());
        }
        return new NewOwner(partition(in.getPartition()), in.getEpoch(), owner);
    }

    private static PutMembers putMembers(io.millrace.internal.v1.PutMembers in) {
        if (in.getCount() < 0 || in.getLength() < 0) {
            throw new UnknownEntryException("members that cannot be: " + in.getCount() + ", " + in.getLength());
        }
        return new PutMembers(uuid(in.getGroupId()), in.getGeneration(), in.getCount(), in.getLength());
    }

    private static StoredPosition stored(io.millrace.internal.v1.StoredPosition in) {
        return new StoredPosition(
                partition(in.getPartition()), in.getPosition(), in.getLeaderEpoch(), in.getMetadata());
    }

    private static io.millrace.internal.v1.PartitionOfTopic partition(PartitionId id) {
        return io.millrace.internal.v1.PartitionOfTopic.newBuilder()
                .setTopicId(bytes(id.topic()))
                .setNumber(id.number())
                .build();
    }

    private static PartitionId partition(io.millrace.internal.v1.PartitionOfTopic in) {
        if (in.getNumber() < 0) {
            throw new UnknownEntryException("partition number " + in.getNumber());
        }
        return new PartitionId(uuid(in.getTopicId()), in.getNumber());
    }

    private static ByteString bytes(UUID id) {
        return ByteString.copyFrom(RowBytes.put(ByteBuffer.allocate(16), id).flip());
    }

    private static UUID uuid(ByteString bytes) {
        if (bytes.size() != 16) {
            throw new UnknownEntryException("an id of " + bytes.size() + " bytes");
        }
        return RowBytes.uuid(bytes.asReadOnlyByteBuffer());
    }
}
