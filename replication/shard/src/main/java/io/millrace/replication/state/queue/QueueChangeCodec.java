package io.millrace.replication.state.queue;

import io.millrace.internal.v1.AttachQueue;
import io.millrace.internal.v1.DelayedRecord;
import io.millrace.internal.v1.DetachQueue;
import io.millrace.internal.v1.FirstLeaseRecords;
import io.millrace.internal.v1.ForgetRecords;
import io.millrace.internal.v1.ImportQueue;
import io.millrace.internal.v1.LeaseRecords;
import io.millrace.internal.v1.OffsetRange;
import io.millrace.internal.v1.ParkKey;
import io.millrace.internal.v1.ParkedKeyRow;
import io.millrace.internal.v1.PostponeRecord;
import io.millrace.internal.v1.PurgeQueue;
import io.millrace.internal.v1.QueueCommand;
import io.millrace.internal.v1.RedoRecords;
import io.millrace.internal.v1.RedriveRecords;
import io.millrace.internal.v1.RestQueue;
import io.millrace.internal.v1.RetireCause;
import io.millrace.internal.v1.RetireRecords;
import io.millrace.internal.v1.RetiredRecord;
import io.millrace.internal.v1.RewindQueue;
import io.millrace.internal.v1.SettleRecords;
import io.millrace.internal.v1.SettlementKind;
import io.millrace.replication.state.queue.QueueChange.Cause;
import io.millrace.replication.state.queue.QueueChange.Delayed;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.replication.state.queue.QueueChange.Range;
import io.millrace.replication.state.queue.QueueChange.Retired;
import io.millrace.replication.state.queue.QueueChange.Settlement;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes queue changes as messages of {@code millrace/internal/v1/queue.proto}. The caller of a decoder
 * has already refused unknown fields.
 */
public final class QueueChangeCodec {
    private QueueChangeCodec() {}

    public static void encode(QueueChange change, QueueCommand.Builder out) {
        switch (change) {
            case QueueChange.Attach attach -> {
                out.setAttach(AttachQueue.newBuilder().setAtStart(attach.atStart()));
                attach.offset().ifPresent(out.getAttachBuilder()::setOffset);
            }
            case QueueChange.Detach detach ->
                out.setDetach(DetachQueue.newBuilder().setKeepsDead(detach.keepsDead()));
            case QueueChange.Reset reset -> out.setResetTo(reset.to());
            case QueueChange.Import state -> {
                ImportQueue.Builder wire =
                        out.getImportStateBuilder().setLow(state.low()).setSourceMicros(state.sourceMicros());
                state.records()
                        .forEach(one ->
                                wire.addRecordsBuilder().setOffset(one.offset()).setRow(QueueRows.toMessage(one)));
            }
            case QueueChange.Lease lease -> {
                LeaseRecords.Builder records = LeaseRecords.newBuilder()
                        .setHorizon(lease.horizon())
                        .addAllAgain(lease.again())
                        .setWritesRuns(lease.writesRuns());
                lease.holes()
                        .forEach(hole -> records.addHoles(
                                OffsetRange.newBuilder().setFrom(hole.from()).setTo(hole.to())));
                lease.delayed().forEach(one -> records.addDelayed(delayed(one)));
                if (!lease.first().equals(FirstLeases.UNKNOWN)) {
                    records.setFirst(first(lease.first()));
                }
                out.setLease(records);
            }
            case QueueChange.Rest _ -> out.setRest(RestQueue.getDefaultInstance());
            case QueueChange.Settle settle -> {
                SettleRecords.Builder records = SettleRecords.newBuilder()
                        .setMaxFailures(settle.maxFailures())
                        .setSurvivesPurge(settle.survivesPurge())
                        .setFirstRank(settle.firstRank());
                settle.settlements().forEach(one -> records.addSettlements(settlement(one)));
                out.setSettle(records);
            }
            case QueueChange.Redrive redrive ->
                out.setRedrive(RedriveRecords.newBuilder()
                        .addAllOffsets(redrive.offsets())
                        .setForgetFailures(redrive.forgetFailures()));
            case QueueChange.Retire retire -> {
                RetireRecords.Builder records = RetireRecords.newBuilder()
                        .setCause(RetireCause.forNumber(retire.cause().number()))
                        .setKeep(retire.keep())
                        .setReason(retire.reason());
                retire.records().forEach(one -> records.addRecords(retired(one)));
                out.setRetire(records);
            }
            case QueueChange.Rewind rewind ->
                out.setRewind(RewindQueue.newBuilder().setTo(rewind.to()));
            case QueueChange.Redo redo -> {
                RedoRecords.Builder records =
                        RedoRecords.newBuilder().setFrom(redo.from()).setTo(redo.to());
                redo.records().forEach(one -> records.addRecords(delayed(one)));
                out.setRedo(records);
            }
            case QueueChange.Purge purge ->
                out.setPurge(PurgeQueue.newBuilder()
                        .setTo(purge.to())
                        .setKeepsDelayed(purge.keepsDelayed())
                        .setWritesRuns(purge.writesRuns()));
            case QueueChange.Forget forget ->
                out.setForget(ForgetRecords.newBuilder()
                        .addAllOffsets(forget.offsets())
                        .setExpired(forget.countsAsExpired()));
            case QueueChange.Park park -> out.setPark(park(park));
            case QueueChange.Postpone postpone ->
                out.setPostpone(PostponeRecord.newBuilder()
                        .setRecord(delayed(postpone.record()))
                        .setWasDueMicros(postpone.wasDueMicros())
                        .setCancel(postpone.isCancelled()));
        }
    }

    public static FirstLeaseRecords first(FirstLeases first) {
        FirstLeaseRecords.Builder out = FirstLeaseRecords.newBuilder().setFrom(first.from());
        long behind = 0;
        for (Range run : first.offsets().list()) {
            out.addRuns(run.from() - behind).addRuns(run.to() - run.from());
            behind = run.to();
        }
        return out.build();
    }

    public static FirstLeases first(FirstLeaseRecords in) {
        OffsetRuns offsets = new OffsetRuns();
        in.getOffsetsList().forEach(offset -> offsets.add(offset, offset + 1));
        long behind = 0;
        for (int i = 0; i + 1 < in.getRunsCount(); i += 2) {
            long from = behind + in.getRuns(i);
            behind = from + in.getRuns(i + 1);
            offsets.add(from, behind);
        }
        return new FirstLeases(in.getFrom(), offsets);
    }

    private static ParkKey park(QueueChange.Park park) {
        ParkKey.Builder out = ParkKey.newBuilder().setKeyHash(park.keyHash());
        ParkedKey key = park.key();
        return key == null
                ? out.build()
                : out.setParked(ParkedKeyRow.newBuilder()
                                .setKey(key.key())
                                .setReason(key.reason())
                                .setSinceMicros(key.sinceMicros()))
                        .build();
    }

    private static QueueChange park(ParkKey in) {
        ParkedKeyRow key = in.getParked();
        return new QueueChange.Park(
                in.getKeyHash(),
                in.hasParked() ? new ParkedKey(key.getKey(), key.getReason(), key.getSinceMicros()) : null);
    }

    private static RetiredRecord retired(Retired one) {
        RetiredRecord.Builder out = RetiredRecord.newBuilder()
                .setOffset(one.offset())
                .setPriority(one.facts().priority());
        Long keyHash = one.facts().keyHash();
        if (keyHash != null) {
            out.setKeyHash(keyHash);
        }
        return out.build();
    }

    private static @Nullable QueueChange retire(RetireRecords in) {
        Cause cause = Cause.of(in.getCauseValue());
        return cause == null
                ? null
                : new QueueChange.Retire(
                        in.getRecordsList().stream()
                                .map(one -> new Retired(
                                        one.getOffset(),
                                        new RecordFacts(
                                                one.hasKeyHash() ? one.getKeyHash() : null, one.getPriority(), 0)))
                                .toList(),
                        cause,
                        in.getKeep(),
                        in.getReason());
    }

    private static DelayedRecord delayed(Delayed one) {
        DelayedRecord.Builder out =
                DelayedRecord.newBuilder().setOffset(one.offset()).setDueMicros(one.dueMicros());
        Long keyHash = one.facts().keyHash();
        if (keyHash != null) {
            out.setKeyHash(keyHash);
        }
        return out.setPriority(one.facts().priority())
                .setExpiresMicros(one.facts().expiresMicros())
                .build();
    }

    private static Delayed delayed(DelayedRecord in) {
        return new Delayed(
                in.getOffset(),
                in.getDueMicros(),
                new RecordFacts(in.hasKeyHash() ? in.getKeyHash() : null, in.getPriority(), in.getExpiresMicros()));
    }

    /** Returns the change, or null if it comes from a newer version or is invalid. */
    public static @Nullable QueueChange decode(QueueCommand in) {
        return switch (in.getChangeCase()) {
            case ATTACH ->
                new QueueChange.Attach(
                        in.getAttach().getAtStart(),
                        in.getAttach().hasOffset()
                                ? OptionalLong.of(in.getAttach().getOffset())
                                : OptionalLong.empty());
            case DETACH -> new QueueChange.Detach(in.getDetach().getKeepsDead());
            case RESET_TO -> new QueueChange.Reset(in.getResetTo());
            case IMPORT_STATE -> imported(in.getImportState());
            case LEASE ->
                new QueueChange.Lease(
                        in.getLease().getHorizon(),
                        in.getLease().getAgainList(),
                        in.getLease().getHolesList().stream()
                                .map(hole -> new Range(hole.getFrom(), hole.getTo()))
                                .toList(),
                        in.getLease().getDelayedList().stream()
                                .map(QueueChangeCodec::delayed)
                                .toList(),
                        in.getLease().hasFirst() ? first(in.getLease().getFirst()) : FirstLeases.UNKNOWN,
                        in.getLease().getWritesRuns());
            case REST -> new QueueChange.Rest();
            case SETTLE -> settle(in.getSettle());
            case REDRIVE ->
                new QueueChange.Redrive(
                        in.getRedrive().getOffsetsList(), in.getRedrive().getForgetFailures());
            case RETIRE -> retire(in.getRetire());
            case REWIND -> new QueueChange.Rewind(in.getRewind().getTo());
            case REDO ->
                new QueueChange.Redo(
                        in.getRedo().getFrom(),
                        in.getRedo().getTo(),
                        in.getRedo().getRecordsList().stream()
                                .map(QueueChangeCodec::delayed)
                                .toList());
            case PURGE ->
                new QueueChange.Purge(
                        in.getPurge().getTo(),
                        in.getPurge().getKeepsDelayed(),
                        in.getPurge().getWritesRuns());
            case FORGET ->
                new QueueChange.Forget(
                        in.getForget().getOffsetsList(), in.getForget().getExpired());
            case PARK -> park(in.getPark());
            case POSTPONE ->
                new QueueChange.Postpone(
                        delayed(in.getPostpone().getRecord()),
                        in.getPostpone().getWasDueMicros(),
                        in.getPostpone().getCancel());
            case CHANGE_NOT_SET -> null;
        };
    }

    private static @Nullable QueueChange imported(ImportQueue in) {
        List<QueueRecord> all = new ArrayList<>(in.getRecordsCount());
        for (ImportQueue.Record one : in.getRecordsList()) {
            QueueRecord record = QueueRows.fromMessage(one.getOffset(), one.getRow());
            if (record == null) {
                return null;
            }
            all.add(record);
        }
        return new QueueChange.Import(in.getLow(), all, in.getSourceMicros());
    }

    private static @Nullable QueueChange settle(SettleRecords in) {
        List<Settlement> all = new ArrayList<>(in.getSettlementsCount());
        for (io.millrace.internal.v1.Settlement one : in.getSettlementsList()) {
            Kind kind = Kind.of(one.getKindValue());
            if (kind == null || one.getFrom() >= one.getTo()) {
                return null;
            }
            all.add(settlement(kind, one));
        }
        return new QueueChange.Settle(all, in.getMaxFailures(), in.getSurvivesPurge(), in.getFirstRank());
    }

    private static io.millrace.internal.v1.Settlement settlement(Settlement one) {
        io.millrace.internal.v1.Settlement.Builder out = io.millrace.internal.v1.Settlement.newBuilder()
                .setKind(SettlementKind.forNumber(one.kind().number()))
                .setFrom(one.from())
                .setTo(one.to())
                .setAttempt(one.attempt())
                .setDelayMicros(one.delayMicros())
                .setReason(one.reason())
                .setPriority(one.facts().priority())
                .setExpiresMicros(one.facts().expiresMicros());
        Long keyHash = one.facts().keyHash();
        if (keyHash != null) {
            out.setKeyHash(keyHash);
        }
        return out.build();
    }

    private static Settlement settlement(Kind kind, io.millrace.internal.v1.Settlement in) {
        return new Settlement(
                kind,
                in.getFrom(),
                in.getTo(),
                in.getAttempt(),
                in.getDelayMicros(),
                in.getReason(),
                new RecordFacts(in.hasKeyHash() ? in.getKeyHash() : null, in.getPriority(), in.getExpiresMicros()));
    }
}
