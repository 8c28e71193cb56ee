package io.millrace.replication.state.command;

import static io.millrace.replication.state.command.WireValues.map;

import io.millrace.replication.state.PositionMove;
import io.millrace.replication.state.ShardCommand.PositionsStored;
import io.millrace.replication.state.ShardCommand.ProducerKey;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.UnknownEntryException;
import io.millrace.replication.state.queue.PendingAcks;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.AbortTransaction;
import io.millrace.replication.state.transaction.TransactionCommand.AddParticipants;
import io.millrace.replication.state.transaction.TransactionCommand.CheckTransaction;
import io.millrace.replication.state.transaction.TransactionCommand.CompleteTransaction;
import io.millrace.replication.state.transaction.TransactionCommand.ExpireTransactions;
import io.millrace.replication.state.transaction.TransactionCommand.InitTransactions;
import io.millrace.replication.state.transaction.TransactionCommand.MarkersWritten;
import io.millrace.replication.state.transaction.TransactionCommand.ParticipantsAdded;
import io.millrace.replication.state.transaction.TransactionCommand.PrepareEnd;
import io.millrace.replication.state.transaction.TransactionCommand.PutPendingAcks;
import io.millrace.replication.state.transaction.TransactionCommand.PutPendingCommit;
import io.millrace.replication.state.transaction.TransactionCommand.PutPendingOffsets;
import io.millrace.replication.state.transaction.TransactionCommand.TransactionChecked;
import io.millrace.replication.state.transaction.TransactionCommand.TransactionsExpired;
import io.millrace.replication.state.transaction.TransactionCommand.WriteMarkers;
import java.util.Arrays;
import java.util.List;

/** The codecs of the commands of transactions. */
final class TransactionTypes {
    static final List<CommandType<?, ?>> TYPES = List.of(
            CommandType.of(
                    InitTransactions.class,
                    wire -> wire.getInitTransactionsBuilder(),
                    (c, out) -> out.setId(c.id())
                            .setProducer(wire(c.producer()))
                            .setTimeoutMillis(c.timeoutMillis())
                            .setSpareProducerId(c.spareId()),
                    in -> new InitTransactions(
                            in.getId(), producer(in.getProducer()), in.getTimeoutMillis(), in.getSpareProducerId()),
                    CoordinatorCommands::init),
            CommandType.of(
                            AddParticipants.class,
                            wire -> wire.getAddParticipantsBuilder(),
                            (c, out) -> out.setId(c.id())
                                    .setProducer(wire(c.producer()))
                                    .setMode(c.mode().number())
                                    .addAllPartitions(map(c.partitions(), WireValues::wire))
                                    .setMetadataVersion(c.metadataVersion()),
                            in -> new AddParticipants(
                                    in.getId(),
                                    producer(in.getProducer()),
                                    mode(in.getMode()),
                                    map(in.getPartitionsList(), WireValues::partition),
                                    in.getMetadataVersion()),
                            CoordinatorCommands::add)
                    .forwarded(
                            wire -> wire.getParticipantsAddedBuilder(),
                            (r, out) -> out.setNumber(r.number()),
                            in -> new ParticipantsAdded(in.getNumber())),
            CommandType.of(
                    PrepareEnd.class,
                    wire -> wire.getPrepareEndBuilder(),
                    (c, out) -> out.setId(c.id())
                            .setProducer(wire(c.producer()))
                            .setCommits(c.commits())
                            .setBumpsEpoch(c.bumpsEpoch())
                            .setNumber(c.number())
                            .setSpareProducerId(c.spareId()),
                    in -> new PrepareEnd(
                            in.getId(),
                            producer(in.getProducer()),
                            in.getCommits(),
                            in.getBumpsEpoch(),
                            in.getNumber(),
                            in.getSpareProducerId()),
                    CoordinatorCommands::prepare),
            CommandType.of(
                    AbortTransaction.class,
                    wire -> wire.getAbortTransactionBuilder(),
                    (c, out) -> out.setId(c.id()).setNumber(c.number()).setSpareProducerId(c.spareId()),
                    in -> new AbortTransaction(in.getId(), in.getNumber(), in.getSpareProducerId()),
                    CoordinatorCommands::abort),
            CommandType.of(
                    CompleteTransaction.class,
                    wire -> wire.getCompleteTransactionBuilder(),
                    (c, out) -> out.setId(c.id()).setProducerId(c.producerId()).setNumber(c.number()),
                    in -> new CompleteTransaction(in.getId(), in.getProducerId(), in.getNumber()),
                    CoordinatorCommands::complete),
            CommandType.of(
                            CheckTransaction.class,
                            wire -> wire.getCheckTransactionBuilder(),
                            (c, out) -> out.setId(c.id())
                                    .setProducerId(c.producerId())
                                    .setNumber(c.number()),
                            in -> new CheckTransaction(in.getId(), in.getProducerId(), in.getNumber()),
                            CoordinatorCommands::check)
                    .forwarded(
                            wire -> wire.getTransactionCheckedBuilder(),
                            (r, out) -> out.setActive(r.wasActive()),
                            in -> new TransactionChecked(in.getActive())),
            CommandType.of(
                            PutPendingOffsets.class,
                            wire -> wire.getPutPendingOffsetsBuilder(),
                            TransactionTypes::encodePending,
                            in -> new PutPendingOffsets(
                                    new TransactionTag(in.getId(), in.getNumber()),
                                    producer(in.getProducer()),
                                    PositionCommands.decodeStore(in.getOffsets())),
                            ParticipantCommands::putOffsets)
                    .forwarded(
                            wire -> wire.getPositionsStoredBuilder(),
                            PositionCommands::encodeStored,
                            PositionCommands::decodeStored),
            CommandType.of(
                            PutPendingCommit.class,
                            wire -> wire.getPutPendingCommitBuilder(),
                            TransactionTypes::encodeCommit,
                            TransactionTypes::decodeCommit,
                            ParticipantCommands::putCommit)
                    .forwarded(wire -> wire.getPositionsStoredBuilder(), (r, out) -> {}, in -> new PositionsStored()),
            CommandType.of(
                            PutPendingAcks.class,
                            wire -> wire.getPutPendingAcksBuilder(),
                            (c, out) -> out.setId(c.transaction().id())
                                    .setNumber(c.transaction().number())
                                    .setProducer(wire(c.producer()))
                                    .setPartition(WireValues.wire(c.partition()))
                                    .setQueueId(WireValues.bytes(c.queue()))
                                    .addAllAcks(map(c.acks(), PendingAcks.Ack::wire)),
                            in -> new PutPendingAcks(
                                    new TransactionTag(in.getId(), in.getNumber()),
                                    producer(in.getProducer()),
                                    WireValues.partition(in.getPartition()),
                                    WireValues.uuid(in.getQueueId()),
                                    map(in.getAcksList(), PendingAcks.Ack::of)),
                            ParticipantCommands::putAcks)
                    .forwarded(wire -> wire.getPositionsStoredBuilder(), (r, out) -> {}, in -> new PositionsStored()),
            CommandType.of(
                            WriteMarkers.class,
                            wire -> wire.getWriteMarkersBuilder(),
                            (c, out) -> out.setProducerId(c.producerId())
                                    .setNumber(c.number())
                                    .setCommits(c.commits())
                                    .addAllPartitions(map(c.partitions(), WireValues::wire)),
                            in -> new WriteMarkers(
                                    in.getProducerId(),
                                    in.getNumber(),
                                    in.getCommits(),
                                    map(in.getPartitionsList(), WireValues::partition)),
                            ParticipantCommands::end)
                    .forwarded(
                            wire -> wire.getMarkersWrittenBuilder(),
                            (r, out) -> out.setComplete(r.isComplete()),
                            in -> new MarkersWritten(in.getComplete())),
            CommandType.of(
                    ExpireTransactions.class,
                    wire -> wire.getExpireTransactionsBuilder(),
                    TransactionTypes::encodeExpire,
                    in -> new ExpireTransactions(
                            in.getBeforeMicros(),
                            in.getIdsList(),
                            map(in.getFencesList(), one -> new ProducerKey(one.getPartition(), one.getProducerId()))),
                    (c, context) -> {
                        CoordinatorCommands.expire(c, context.rows());
                        ParticipantCommands.expire(c, context.rows());
                        return new TransactionsExpired();
                    }));

    private TransactionTypes() {}

    private static void encodePending(
            PutPendingOffsets command, io.millrace.internal.v1.PutPendingOffsets.Builder out) {
        out.setId(command.transaction().id())
                .setNumber(command.transaction().number())
                .setProducer(wire(command.producer()));
        PositionCommands.encodeStore(command.offsets(), out.getOffsetsBuilder());
    }

    private static void encodeCommit(PutPendingCommit command, io.millrace.internal.v1.PutPendingCommit.Builder out) {
        PositionMove move = command.move();
        out.setId(command.transaction().id())
                .setNumber(command.transaction().number())
                .setProducer(wire(command.producer()))
                .setGroupId(WireValues.bytes(move.group()))
                .setOwnerEpoch(move.ownerEpoch())
                .setFrom(move.from());
        out.getPositionBuilder()
                .setPartition(WireValues.wire(move.partition()))
                .setPosition(move.position())
                .setLeaderEpoch(move.leaderEpoch())
                .setMetadata(move.metadata());
    }

    private static PutPendingCommit decodeCommit(io.millrace.internal.v1.PutPendingCommitOrBuilder in) {
        var to = in.getPosition();
        return new PutPendingCommit(
                new TransactionTag(in.getId(), in.getNumber()),
                producer(in.getProducer()),
                new PositionMove(
                        WireValues.partition(to.getPartition()),
                        WireValues.uuid(in.getGroupId()),
                        in.getOwnerEpoch(),
                        in.getFrom(),
                        to.getPosition(),
                        to.getLeaderEpoch(),
                        to.getMetadata()));
    }

    private static void encodeExpire(
            ExpireTransactions command, io.millrace.internal.v1.ExpireTransactions.Builder out) {
        out.setBeforeMicros(command.beforeMicros()).addAllIds(command.ids());
        for (ProducerKey one : command.fences()) {
            out.addFencesBuilder().setPartition(one.partition()).setProducerId(one.producerId());
        }
    }

    private static io.millrace.internal.v1.ProducerEpoch wire(ProducerEpoch producer) {
        return io.millrace.internal.v1.ProducerEpoch.newBuilder()
                .setProducerId(producer.producerId())
                .setEpoch(producer.epoch())
                .build();
    }

    private static ProducerEpoch producer(io.millrace.internal.v1.ProducerEpoch in) {
        if ((short) in.getEpoch() != in.getEpoch()) {
            throw new UnknownEntryException("invalid producer epoch " + in.getEpoch());
        }
        return new ProducerEpoch(in.getProducerId(), (short) in.getEpoch());
    }

    private static AddParticipants.Mode mode(int number) {
        return Arrays.stream(AddParticipants.Mode.values())
                .filter(mode -> mode.number() == number)
                .findAny()
                .orElseThrow(() -> new UnknownEntryException("unknown mode " + number + " of adding participants"));
    }
}
