package io.millrace.broker.manage;

import io.millrace.broker.queue.worker.QueueStats;
import io.millrace.management.QueueStatistics;
import io.millrace.management.QueueStatistics.Rate;
import java.util.function.BinaryOperator;

/**
 * The counters of a queue at one time, with their rates since the previous sample. Pure.
 *
 * @param partitions the number of those that were counted
 */
record RateSample(long nanos, int partitions, QueueStatistics values) {
    /** Frequent requests do not shorten the period of a rate below this. */
    private static final double MIN_SECONDS = 4;

    static RateSample of(long nanos, int partitions, int leader, long published, QueueStats counts) {
        return new RateSample(
                nanos,
                partitions,
                new QueueStatistics(
                        leader,
                        counts.ready(),
                        counts.unacked(),
                        counts.consumers(),
                        new Rate(published, 0),
                        new Rate(counts.delivered(), 0),
                        new Rate(counts.redelivered(), 0),
                        new Rate(counts.acked(), 0),
                        0,
                        0,
                        0));
    }

    /** Returns the sample to keep after a new count. */
    RateSample next(RateSample count) {
        if (count.partitions != partitions) {
            return count;
        }
        double seconds = (count.nanos - nanos) / 1e9;
        return seconds < MIN_SECONDS
                ? this
                : new RateSample(
                        count.nanos,
                        partitions,
                        count.combine(
                                this,
                                (now, before) ->
                                        new Rate(now.total(), Math.max(0, now.total() - before.total()) / seconds)));
    }

    QueueStatistics withRatesOf(RateSample sample) {
        return combine(sample, (now, sampled) -> new Rate(now.total(), sampled.perSecond()));
    }

    private QueueStatistics combine(RateSample other, BinaryOperator<Rate> rate) {
        return new QueueStatistics(
                values.leader(),
                values.ready(),
                values.unacked(),
                values.consumers(),
                rate.apply(values.published(), other.values.published()),
                rate.apply(values.delivered(), other.values.delivered()),
                rate.apply(values.redelivered(), other.values.redelivered()),
                rate.apply(values.acked(), other.values.acked()),
                values.dead(),
                values.oldestMillis(),
                values.heldMillis());
    }

    boolean isActive(long published) {
        return published != values.published().total()
                || values.unacked() > 0
                || values.published()
                                .plus(values.delivered())
                                .plus(values.acked())
                                .perSecond()
                        > 0;
    }

    /** Returns the sample of an inactive queue at a later time. Only an empty one is known to be unchanged. */
    RateSample idleAt(long later) {
        return values.ready() == 0 ? new RateSample(later, partitions, values) : this;
    }
}
