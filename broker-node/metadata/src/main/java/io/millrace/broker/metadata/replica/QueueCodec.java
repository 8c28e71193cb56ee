package io.millrace.broker.metadata.replica;

import io.millrace.broker.access.QueueCreator;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueueLimits;
import io.millrace.broker.metadata.image.ShareRules;
import io.millrace.internal.v1.BackoffKind;
import io.millrace.internal.v1.QueueRow;
import io.millrace.internal.v1.QueueState;

/** Converts queues to and from the messages of {@code millrace/internal/v1/queue.proto}. Pure. */
public final class QueueCodec {
    private QueueCodec() {}

    public static QueueRow row(QueueEntry queue) {
        QueueEntry.Settings settings = queue.settings();
        QueueRow.Builder row = QueueRow.newBuilder();
        if (queue.creator() != QueueCreator.UNKNOWN) {
            row.setCreatorWrites(queue.creator() == QueueCreator.WRITER);
        }
        return row.setId(IdBytes.of(queue.id()))
                .setName(queue.name())
                .setState(
                        switch (queue.state()) {
                            case CREATING -> QueueState.QUEUE_CREATING;
                            case LIVE -> QueueState.QUEUE_LIVE;
                            case DRAINING -> QueueState.QUEUE_DRAINING;
                            case DELETING -> QueueState.QUEUE_DELETING;
                        })
                .setAtStart(queue.atStart())
                .setGroup(queue.group())
                .setMirrored(queue.mirrored())
                .setFormerName(queue.formerName())
                .setMaxLeases(queue.share().maxLeases())
                .setRefusesRenewals(queue.share().refusesRenewals())
                .setReadsUncommitted(queue.share().readsUncommitted())
                .setStartMillis(queue.share().startMillis())
                .setLeaseMillis(settings.leaseMillis())
                .setMaxFailures(settings.maxFailures())
                .setKeyed(settings.keyed())
                .setBackoff(
                        switch (settings.backoff()) {
                            case FIXED -> BackoffKind.BACKOFF_FIXED;
                            case LINEAR -> BackoffKind.BACKOFF_LINEAR;
                            case EXPONENTIAL -> BackoffKind.BACKOFF_EXPONENTIAL;
                        })
                .setRetryDelayMillis(settings.retryDelayMillis())
                .setMaxRetryDelayMillis(settings.maxRetryDelayMillis())
                .setPaused(settings.paused())
                .setLookAhead(
                        settings.lookAhead() == QueueEntry.Settings.DEFAULT.lookAhead() ? 0 : settings.lookAhead())
                .setTtlMillis(settings.limits().ttlMillis())
                .setDiscard(settings.limits().discard())
                .setMaxMessages(settings.limits().maxMessages())
                .setMaxBytes(settings.limits().maxBytes())
                .setDeadLetterTopic(settings.deadLetterTopic())
                .build();
    }

    public static QueueEntry queue(QueueRow row) {
        return new QueueEntry(
                IdBytes.id(row.getId()),
                row.getName(),
                switch (row.getState()) {
                    case QUEUE_CREATING -> QueueEntry.State.CREATING;
                    case QUEUE_LIVE -> QueueEntry.State.LIVE;
                    case QUEUE_DRAINING -> QueueEntry.State.DRAINING;
                    case QUEUE_DELETING -> QueueEntry.State.DELETING;
                    default -> throw new IllegalArgumentException("unknown queue state: " + row.getStateValue());
                },
                row.getAtStart(),
                new QueueEntry.Settings(
                        row.getLeaseMillis(),
                        row.getMaxFailures(),
                        row.getKeyed(),
                        switch (row.getBackoff()) {
                            case BACKOFF_FIXED -> QueueEntry.Backoff.FIXED;
                            case BACKOFF_LINEAR -> QueueEntry.Backoff.LINEAR;
                            case BACKOFF_EXPONENTIAL -> QueueEntry.Backoff.EXPONENTIAL;
                            default -> throw new IllegalArgumentException("unknown backoff: " + row.getBackoffValue());
                        },
                        row.getRetryDelayMillis(),
                        row.getMaxRetryDelayMillis(),
                        row.getPaused(),
                        row.getLookAhead() == 0 ? QueueEntry.Settings.DEFAULT.lookAhead() : row.getLookAhead(),
                        new QueueLimits(row.getTtlMillis(), row.getMaxMessages(), row.getMaxBytes(), row.getDiscard()),
                        row.getDeadLetterTopic()),
                row.getGroup(),
                row.getMirrored(),
                new ShareRules(
                        row.getMaxLeases(), row.getReadsUncommitted(), row.getStartMillis(), row.getRefusesRenewals()),
                row.getFormerName(),
                !row.hasCreatorWrites()
                        ? QueueCreator.UNKNOWN
                        : row.getCreatorWrites() ? QueueCreator.WRITER : QueueCreator.READER);
    }
}
