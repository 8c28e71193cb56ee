package io.millrace.replication.state.queue;

/**
 * How many records of a partition a queue has settled, and how many have a row of their own.
 *
 * @param acked since the queue was created
 * @param dead records that are kept as dead or expired, for any reason
 * @param returned records with a row that are not dead: they wait, or were delivered again
 * @param expired since the queue was created
 * @param surplus records beyond the maximum length, since the queue was created
 */
public record QueueCounts(long acked, long dead, long returned, long expired, long surplus) {
    static final QueueCounts NONE = new QueueCounts(0, 0, 0, 0, 0);
    static final QueueCounts ONE_ACKED = ofAcked(1);
    static final QueueCounts ONE_EXPIRED = ofExpired(1);
    static final QueueCounts ONE_SURPLUS = new QueueCounts(0, 0, 0, 0, 1);

    static QueueCounts ofAcked(long records) {
        return new QueueCounts(records, 0, 0, 0, 0);
    }

    static QueueCounts ofExpired(long records) {
        return new QueueCounts(0, 0, 0, records, 0);
    }

    /** Returns the change of the counts when a row is added or removed. */
    static QueueCounts ofRow(QueueRecord record, int by) {
        return record.isAside() ? new QueueCounts(0, by, 0, 0, 0) : new QueueCounts(0, 0, by, 0, 0);
    }

    QueueCounts plus(QueueCounts more) {
        return new QueueCounts(
                acked + more.acked,
                dead + more.dead,
                returned + more.returned,
                expired + more.expired,
                surplus + more.surplus);
    }
}
