package io.millrace.kafka.api.call;

import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.PrepareEnd;

/**
 * The transaction that a connection last added partitions to. An EndTxn request below version 5 names no transaction,
 * so a delayed one could otherwise end the next transaction of its producer. Thread safe.
 */
public final class LastTransaction {
    private record Seen(ProducerEpoch producer, long number) {}

    private volatile Seen seen = new Seen(ProducerEpoch.NONE, PrepareEnd.ANY_NUMBER);

    public void set(ProducerEpoch producer, long number) {
        seen = new Seen(producer, number);
    }

    /** Returns the number of the producer's transaction; {@link PrepareEnd#ANY_NUMBER} if it is unknown. */
    public long numberOf(ProducerEpoch producer) {
        Seen last = seen;
        return last.producer().equals(producer) ? last.number() : PrepareEnd.ANY_NUMBER;
    }
}
