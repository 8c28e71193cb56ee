package io.millrace.broker.transaction;

import io.millrace.broker.ops.Metrics;
import java.util.concurrent.atomic.LongAdder;

/** The metrics of the transactions that this broker coordinates. Thread safe. */
public final class TransactionStats {
    final LongAdder committed = new LongAdder();
    final LongAdder aborted = new LongAdder();
    final LongAdder hanging = new LongAdder();
    volatile Active active = new Active(0, 0, 0);

    /** The active transactions at the last check. */
    record Active(int count, long oldestMicros, long preparedMicros) {}

    public void publish(Metrics metrics) {
        String ended = "Transactions that this broker has completed as their coordinator, by outcome";
        metrics.counter("millrace.transactions", ended, "outcome", "committed", committed::sum);
        metrics.counter("millrace.transactions", ended, "outcome", "aborted", aborted::sum);
        metrics.counter(
                "millrace.transactions.hanging",
                "Transactions that were aborted in a partition because their coordinator did not know them",
                hanging::sum);
        metrics.gauge(
                "millrace.transactions.open",
                "Transactions that this broker coordinates and that are not complete",
                () -> active.count());
        metrics.gauge(
                "millrace.transactions.oldest.seconds",
                "Age of the oldest transaction that is not complete",
                () -> active.oldestMicros() / 1e6);
        metrics.gauge(
                "millrace.transactions.prepared.seconds",
                "Longest time for which a decided transaction has been waiting for its partitions",
                () -> active.preparedMicros() / 1e6);
    }
}
