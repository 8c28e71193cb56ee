package io.millrace.broker.rpc.queue;

import com.google.protobuf.UnsafeByteOperations;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueueEntry.Backoff;
import io.millrace.broker.metadata.image.QueueLimits;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.error.Fault;
import io.millrace.protocol.Faults;
import io.millrace.record.LogRecord;
import io.millrace.record.RecordHeader;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.v1.BrowsedMessage;
import io.millrace.v1.LeaseEnd;
import io.millrace.v1.MessageSettlement;
import io.millrace.v1.MessageState;
import io.millrace.v1.ParkedKey;
import io.millrace.v1.QueueMessage;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.QueueSettings;
import io.millrace.v1.QueueSummary;
import io.millrace.v1.RetryBackoff;
import io.millrace.v1.SettleResult;
import org.jspecify.annotations.Nullable;

/** Converts queues and their messages between the core's types and {@code queue.proto}. */
public final class QueueWire {
    private QueueWire() {}

    static QueueSummary summary(Named known) {
        return QueueSummary.newBuilder()
                .setQueue(known.queue().name())
                .setId(IdBytes.of(known.queue().id()))
                .setTopic(known.topic().name())
                .setSettings(settings(known.policy().shownSettings()))
                .setInTransition(known.queue().state() != QueueEntry.State.LIVE)
                .build();
    }

    private static QueueSettings settings(QueueEntry.Settings settings) {
        return QueueSettings.newBuilder()
                .setLeaseMillis(settings.leaseMillis())
                .setMaxFailures(settings.maxFailures())
                .setKeyed(settings.keyed())
                .setBackoff(
                        switch (settings.backoff()) {
                            case FIXED -> RetryBackoff.FIXED;
                            case LINEAR -> RetryBackoff.LINEAR;
                            case EXPONENTIAL -> RetryBackoff.EXPONENTIAL;
                        })
                .setRetryDelayMillis(settings.retryDelayMillis())
                .setMaxRetryDelayMillis(settings.maxRetryDelayMillis())
                .setPaused(settings.paused())
                .setLookAhead(settings.lookAhead())
                .setTtlMillis(settings.limits().ttlMillis())
                .setDiscard(settings.limits().discard())
                .setMaxMessages(settings.limits().maxMessages())
                .setMaxBytes(settings.limits().maxBytes())
                .setDeadLetterTopic(settings.deadLetterTopic())
                .build();
    }

    /** @param known values of the settings that the message does not contain */
    public static QueueEntry.Settings settings(QueueSettings wire, QueueEntry.Settings known) {
        QueueSettings all = settings(known).toBuilder().mergeFrom(wire).build();
        return new QueueEntry.Settings(
                all.getLeaseMillis(),
                all.getMaxFailures(),
                all.getKeyed(),
                switch (all.getBackoff()) {
                    case FIXED -> Backoff.FIXED;
                    case LINEAR -> Backoff.LINEAR;
                    case EXPONENTIAL -> Backoff.EXPONENTIAL;
                    case RETRY_BACKOFF_UNSPECIFIED, UNRECOGNIZED ->
                        throw Faults.invalid("", "The retry backoff type is missing, or not supported by this broker.");
                },
                all.getRetryDelayMillis(),
                wire.hasMaxRetryDelayMillis()
                        ? wire.getMaxRetryDelayMillis()
                        : Math.max(all.getRetryDelayMillis(), known.maxRetryDelayMillis()),
                all.getPaused(),
                all.getLookAhead(),
                new QueueLimits(all.getTtlMillis(), all.getMaxMessages(), all.getMaxBytes(), all.getDiscard()),
                all.getDeadLetterTopic());
    }

    static QueueMessage message(Delivery delivery) {
        return message(delivery.record())
                .setPartition(delivery.partition())
                .setAttempt(delivery.attempt())
                .setFailures(delivery.failures())
                .setLastReason(delivery.lastReason())
                .build();
    }

    private static QueueMessage.Builder message(LogRecord record) {
        QueueMessage.Builder wire =
                QueueMessage.newBuilder().setOffset(record.offset()).setTimestampMillis(record.timestamp());
        byte[] key = record.key();
        if (key != null) {
            wire.setKey(UnsafeByteOperations.unsafeWrap(key));
        }
        byte[] value = record.value();
        if (value != null) {
            wire.setValue(UnsafeByteOperations.unsafeWrap(value));
        }
        for (RecordHeader header : record.headers()) {
            io.millrace.v1.RecordHeader.Builder out =
                    io.millrace.v1.RecordHeader.newBuilder().setKey(header.key());
            byte[] headerValue = header.value();
            if (headerValue != null) {
                out.setValue(UnsafeByteOperations.unsafeWrap(headerValue));
            }
            wire.addHeaders(out);
        }
        return wire;
    }

    /** @param record null: it was not requested, or cannot be read */
    static BrowsedMessage.Builder browsed(int partition, QueueRecord state, @Nullable LogRecord record) {
        QueueMessage.Builder message = record == null ? QueueMessage.newBuilder() : message(record);
        return BrowsedMessage.newBuilder()
                .setState(state(state))
                .setMessage(message.setPartition(partition)
                        .setOffset(state.offset())
                        .setAttempt(state.attempt())
                        .setFailures(state.failures())
                        .setLastReason(state.reason()))
                .setEnded(ended(state.ended()))
                .setChangedAtMicros(state.changedMicros())
                .setDueAtMicros(state.rank() == 0 ? state.dueMicros() : 0);
    }

    private static LeaseEnd ended(@Nullable Kind kind) {
        if (kind == null) {
            return LeaseEnd.LEASE_END_UNSPECIFIED;
        }
        return switch (kind) {
            case RELEASE -> LeaseEnd.LEASE_RELEASED;
            case RETRY -> LeaseEnd.LEASE_FAILED;
            case REJECT -> LeaseEnd.LEASE_REJECTED;
            case EXPIRE -> LeaseEnd.LEASE_TIMED_OUT;
            case LOSE -> LeaseEnd.LEASE_LOST;
            case ACK, EXTEND -> LeaseEnd.LEASE_END_UNSPECIFIED;
        };
    }

    private static MessageState state(QueueRecord record) {
        return switch (record.state()) {
            case READY -> MessageState.MESSAGE_WAITING;
            case LEASED -> MessageState.MESSAGE_LEASED;
            case DEAD -> MessageState.MESSAGE_DEAD;
            case ACKED -> MessageState.MESSAGE_ACKED;
            case EXPIRED -> MessageState.MESSAGE_EXPIRED;
        };
    }

    static Settling settling(MessageSettlement wire) {
        Kind kind = switch (wire.getSettleAs()) {
            case ACK -> Kind.ACK;
            case RELEASE -> Kind.RELEASE;
            case RETRY -> Kind.RETRY;
            case REJECT -> Kind.REJECT;
            case EXTEND -> Kind.EXTEND;
            case SETTLE_AS_UNSPECIFIED, UNRECOGNIZED ->
                throw Faults.invalid("", "The settlement type is missing or unknown.");
        };
        long delay = wire.hasDelayMillis() ? wire.getDelayMillis() : -1;
        if (wire.getOffset() < 0 || wire.getAttempt() < 1 || delay < -1 || delay > LONGEST_DELAY_MILLIS) {
            throw Faults.invalid(
                    "",
                    "A settlement must have the offset and attempt number of its delivery, and any delay"
                            + " must be between 0 and 366 days.");
        }
        long to = wire.hasToOffset() ? wire.getToOffset() : wire.getOffset() + 1;
        boolean isRun = to != wire.getOffset() + 1;
        if (to <= wire.getOffset()
                || to - wire.getOffset() > Settling.MOST
                || (isRun && (kind != Kind.ACK || wire.getAttempt() != 1))) {
            throw Faults.invalid(
                    "",
                    "A range settlement must be an ACK of attempt 1, and must cover between 1 and " + Settling.MOST
                            + " messages.");
        }
        return new Settling(
                kind, wire.getPartition(), wire.getOffset(), to, wire.getAttempt(), delay, wire.getReason());
    }

    static boolean isDelay(long millis) {
        return millis >= 0 && millis <= LONGEST_DELAY_MILLIS;
    }

    static ParkedKey parked(io.millrace.replication.state.queue.ParkedKey known) {
        return ParkedKey.newBuilder()
                .setKey(known.key())
                .setReason(known.reason())
                .setSinceMicros(known.sinceMicros())
                .build();
    }

    private static final long LONGEST_DELAY_MILLIS = 366L * 24 * 3_600_000;

    static SettleResult result(Settled settled, Errors errors) {
        SettleResult.Builder wire = SettleResult.newBuilder().setAlready(settled.already());
        Fault fault = settled.fault();
        if (fault != null) {
            wire.setError(errors.ofPart(QueueServiceGrpc.getWorkMethod(), fault));
        }
        QueueRecord record = settled.record();
        if (record != null) {
            wire.setState(state(record)).setAttempt(record.attempt()).setFailures(record.failures());
        }
        return wire.build();
    }
}
