package io.millrace.broker.peer;

import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.ErasureOrdered;
import io.millrace.internal.v1.ExecuteResponse;
import io.millrace.internal.v1.GroupCreated;
import io.millrace.internal.v1.GroupDropped;
import io.millrace.internal.v1.LogFilled;
import io.millrace.internal.v1.PartitionTrimmed;
import io.millrace.internal.v1.PartitionsCreated;
import io.millrace.internal.v1.PartitionsDropped;
import io.millrace.internal.v1.PositionsStored;
import io.millrace.internal.v1.QueueChanged;
import io.millrace.internal.v1.QueuePostponed;
import io.millrace.internal.v1.QueuePurged;
import io.millrace.internal.v1.QueueRewound;
import io.millrace.internal.v1.SumsTaken;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.QueueResult;
import org.jspecify.annotations.Nullable;

/**
 * Converts the results of commands that brokers forward to each other: those for partitions, groups, sums and erasures.
 * For other commands, the client itself calls the leader. Pure.
 */
final class ResultCodec {
    private ResultCodec() {}

    static boolean isForwardable(ShardCommand command) {
        return command instanceof ShardCommand.CreatePartitions
                || command instanceof ShardCommand.DropPartitions
                || command instanceof ShardCommand.TrimPartition
                || command instanceof ShardCommand.CreateGroup
                || command instanceof ShardCommand.DropGroup
                || command instanceof ShardCommand.StorePositions
                || command instanceof ShardCommand.DropPositions
                || command instanceof ShardCommand.TakeSums
                || command instanceof ShardCommand.OrderErasure
                || command instanceof ShardCommand.FillLog
                || (command instanceof ShardCommand.OnQueue queue && isForwardable(queue.change()));
    }

    /** Whether brokers forward the change: users make such changes, and only the leader makes the others. */
    private static boolean isForwardable(QueueChange change) {
        return change instanceof QueueChange.Attach
                || change instanceof QueueChange.Detach
                || change instanceof QueueChange.Redrive
                || change instanceof QueueChange.Rewind
                || change instanceof QueueChange.Purge
                || change instanceof QueueChange.Forget
                || change instanceof QueueChange.Park
                || change instanceof QueueChange.Postpone;
    }

    /** @throws io.millrace.error.FaultException the refusal, where the result is one */
    static ExecuteResponse encode(CommandResult result, String resource) {
        ExecuteResponse.Builder wire = ExecuteResponse.newBuilder();
        if (result instanceof CommandResult.PartitionsCreated created) {
            wire.setPartitionsCreated(PartitionsCreated.newBuilder()
                    .addAllHandles(created.handles())
                    .setCreated(created.created()));
        } else if (result instanceof CommandResult.PartitionsDropped dropped) {
            wire.setPartitionsDropped(PartitionsDropped.newBuilder()
                    .setPartitions(dropped.partitions())
                    .setBytes(dropped.bytes())
                    .setMore(dropped.more()));
        } else if (result instanceof CommandResult.PartitionTrimmed trimmed) {
            wire.setPartitionTrimmed(PartitionTrimmed.newBuilder()
                    .setLogStart(trimmed.logStart())
                    .setRecords(trimmed.records())
                    .setBytes(trimmed.bytes()));
        } else if (result instanceof CommandResult.GroupCreated created) {
            wire.setGroupCreated(GroupCreated.newBuilder()
                    .setGroupId(IdBytes.of(created.group().id()))
                    .setName(created.group().name())
                    .setCreated(created.created()));
        } else if (result instanceof CommandResult.GroupDropped dropped) {
            wire.setGroupDropped(
                    GroupDropped.newBuilder().setExisted(dropped.existed()).setPositions(dropped.positions()));
        } else if (result instanceof CommandResult.PositionsStored) {
            wire.setPositionsStored(PositionsStored.getDefaultInstance());
        } else if (result instanceof CommandResult.SumsTaken) {
            wire.setSumsTaken(SumsTaken.getDefaultInstance());
        } else if (result instanceof CommandResult.ErasureOrdered ordered) {
            wire.setErasureOrdered(ErasureOrdered.newBuilder().setRaftIndex(ordered.raftIndex()));
        } else if (result instanceof CommandResult.LogFilled) {
            wire.setLogFilled(LogFilled.getDefaultInstance());
        } else if (result instanceof CommandResult.QueueChanged changed) {
            wire.setQueueChanged(encode(changed.result()));
        } else if (result instanceof CommandResult.Refused refused) {
            throw refused.fault(resource).asException();
        } else {
            throw new IllegalStateException("a result that does not travel: " + result);
        }
        return wire.build();
    }

    private static QueueChanged encode(QueueResult result) {
        QueueChanged.Builder wire = QueueChanged.newBuilder();
        if (result instanceof QueueResult.Attached attached) {
            wire.setAttached(attached.created());
        } else if (result instanceof QueueResult.Detached detached) {
            wire.setDetached(detached.existed());
        } else if (result instanceof QueueResult.Redriven redriven) {
            wire.setRedriven(redriven.records());
        } else if (result instanceof QueueResult.Rewound rewound) {
            wire.setRewound(QueueRewound.newBuilder()
                    .setFrom(rewound.again().from())
                    .setTo(rewound.again().to()));
        } else if (result instanceof QueueResult.Purged purged) {
            wire.setPurged(QueuePurged.newBuilder().setRecords(purged.records()).setMore(purged.more()));
        } else if (result instanceof QueueResult.Forgotten forgotten) {
            wire.setForgotten(forgotten.records());
        } else if (result instanceof QueueResult.Parked parked) {
            wire.setParked(parked.changed());
        } else if (result instanceof QueueResult.Postponed postponed) {
            QueueRecord.State state = postponed.state();
            wire.setPostponed(
                    QueuePostponed.newBuilder().setDone(state == null).setState(state == null ? 0 : state.number()));
        } else if (result instanceof QueueResult.Unknown) {
            wire.setUnknown(true);
        } else {
            throw new IllegalStateException("a result that does not travel: " + result);
        }
        return wire.build();
    }

    private static QueueResult decode(QueueChanged wire) {
        return switch (wire.getResultCase()) {
            case ATTACHED -> new QueueResult.Attached(wire.getAttached());
            case DETACHED -> new QueueResult.Detached(wire.getDetached());
            case REDRIVEN -> new QueueResult.Redriven(wire.getRedriven());
            case REWOUND ->
                new QueueResult.Rewound(new QueueChange.Range(
                        wire.getRewound().getFrom(), wire.getRewound().getTo()));
            case PURGED ->
                new QueueResult.Purged(
                        wire.getPurged().getRecords(), wire.getPurged().getMore());
            case FORGOTTEN -> new QueueResult.Forgotten(wire.getForgotten());
            case PARKED -> new QueueResult.Parked(wire.getParked());
            case POSTPONED -> new QueueResult.Postponed(state(wire.getPostponed()));
            case UNKNOWN -> new QueueResult.Unknown();
            case RESULT_NOT_SET -> throw notUnderstood();
        };
    }

    private static QueueRecord.@Nullable State state(QueuePostponed wire) {
        if (wire.getDone()) {
            return null;
        }
        QueueRecord.State state = QueueRecord.State.of(wire.getState());
        if (state == null) {
            throw notUnderstood();
        }
        return state;
    }

    private static FaultException notUnderstood() {
        return Fault.unknown(
                        ErrorCode.UNKNOWN_OUTCOME, "", "The leader's answer is not understood: update this broker.")
                .asException();
    }

    static CommandResult decode(ExecuteResponse wire) {
        return switch (wire.getResultCase()) {
            case PARTITIONS_CREATED ->
                new CommandResult.PartitionsCreated(
                        wire.getPartitionsCreated().getHandlesList(),
                        wire.getPartitionsCreated().getCreated());
            case PARTITIONS_DROPPED ->
                new CommandResult.PartitionsDropped(
                        wire.getPartitionsDropped().getPartitions(),
                        wire.getPartitionsDropped().getBytes(),
                        wire.getPartitionsDropped().getMore());
            case PARTITION_TRIMMED ->
                new CommandResult.PartitionTrimmed(
                        wire.getPartitionTrimmed().getLogStart(),
                        wire.getPartitionTrimmed().getRecords(),
                        wire.getPartitionTrimmed().getBytes());
            case GROUP_CREATED ->
                new CommandResult.GroupCreated(
                        new Group(
                                IdBytes.id(wire.getGroupCreated().getGroupId()),
                                wire.getGroupCreated().getName(),
                                Group.Kind.MILLRACE,
                                0,
                                Group.State.LIVE),
                        wire.getGroupCreated().getCreated());
            case GROUP_DROPPED ->
                new CommandResult.GroupDropped(
                        wire.getGroupDropped().getExisted(),
                        wire.getGroupDropped().getPositions());
            case POSITIONS_STORED -> new CommandResult.PositionsStored();
            case SUMS_TAKEN -> new CommandResult.SumsTaken();
            case ERASURE_ORDERED ->
                new CommandResult.ErasureOrdered(wire.getErasureOrdered().getRaftIndex());
            case LOG_FILLED -> new CommandResult.LogFilled();
            case QUEUE_CHANGED -> new CommandResult.QueueChanged(decode(wire.getQueueChanged()));
            case RESULT_NOT_SET -> throw notUnderstood();
        };
    }
}
