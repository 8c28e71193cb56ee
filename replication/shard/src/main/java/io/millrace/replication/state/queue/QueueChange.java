package io.millrace.replication.state.queue;

import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A change to the state of a queue on one partition. Each change is answered by a {@link QueueResult} and is
 * idempotent: it may be sent twice.
 */
public sealed interface QueueChange {
    /** Returns an estimate of the size of the change in an entry. */
    default int sizeInBytes() {
        return 0;
    }

    /**
     * Creates the queue's state on this partition; if the state exists, nothing changes. Answers
     * {@link QueueResult.Attached}.
     *
     * @param offset if present, the queue starts at the nearest offset of the log instead
     */
    record Attach(boolean atStart, OptionalLong offset) implements QueueChange {
        /** Starts at the log start, or else at the last stable offset. */
        public Attach(boolean atStart) {
            this(atStart, OptionalLong.empty());
        }

        public static Attach at(long offset) {
            return new Attach(false, OptionalLong.of(offset));
        }
    }

    /**
     * Deletes all state of the queue on the partition. Answers {@link QueueResult.Detached}.
     *
     * @param keepsDead a partition with dead records is unchanged, and answers {@link QueueResult.DeadLeft}
     */
    record Detach(boolean keepsDead) implements QueueChange {
        public Detach() {
            this(false);
        }
    }

    /**
     * Discards all state of the queue on the partition, and starts again at the nearest offset of the log. The leader
     * must not be delivering. Answers {@link QueueResult.Attached}.
     */
    record Reset(long to) implements QueueChange {}

    /**
     * Replaces all state of the queue on a mirrored partition by that of its source. The leader must not be delivering.
     * Answers {@link QueueResult.Imported}.
     *
     * @param low records below it are finished, unless they are listed. It is limited to the log's offsets
     * @param records waiting and dead records; those at or above the mark are ignored
     * @param sourceMicros the source's shard time, to which the times of the records refer
     */
    record Import(long low, List<QueueRecord> records, long sourceMicros) implements QueueChange {
        private static final int MAX_BYTES = 90 << 10;

        public Import {
            records = List.copyOf(records);
        }

        /** Returns an import that fits into an entry. Its mark is lowered to the first record that does not fit. */
        public static Import fitting(long low, List<QueueRecord> records, long sourceMicros) {
            List<QueueRecord> sorted = records.stream()
                    .filter(record -> record.offset() < low)
                    .sorted(Comparator.comparingLong(QueueRecord::offset))
                    .toList();
            int bytes = 0;
            for (int i = 0; i < sorted.size(); i++) {
                bytes += sizeOf(sorted.get(i));
                if (bytes > MAX_BYTES) {
                    return new Import(sorted.get(i).offset(), sorted.subList(0, i), sourceMicros);
                }
            }
            return new Import(low, sorted, sourceMicros);
        }

        @Override
        public int sizeInBytes() {
            return records.stream().mapToInt(Import::sizeOf).sum();
        }

        private static int sizeOf(QueueRecord record) {
            return 80 + record.reason().getBytes(StandardCharsets.UTF_8).length;
        }
    }

    /**
     * Leases records. It is committed before any of them is delivered. Answers {@link QueueResult.Leased}.
     *
     * @param horizon from now on, a worker may hold a lease on any record below it
     * @param again records that were returned before and are delivered again
     * @param holes offsets at which there is no record
     * @param delayed records that were never delivered and must not be delivered before they are due: each gets a row
     * @param first records that are delivered for the first time, and the previous horizon. This changes no row:
     *     replicas keep it in memory for the next leader
     * @param writesRuns a wide hole takes one row, instead of one for each 1,024 offsets
     */
    record Lease(
            long horizon,
            List<Long> again,
            List<Range> holes,
            List<Delayed> delayed,
            FirstLeases first,
            boolean writesRuns)
            implements QueueChange {
        /** Changes nothing; its answer confirms that this broker leads. */
        public static final Lease NOTHING = new Lease(0, List.of(), List.of(), List.of());

        public Lease {
            again = List.copyOf(again);
            holes = List.copyOf(holes);
            delayed = List.copyOf(delayed);
        }

        public Lease(long horizon, List<Long> again, List<Range> holes, List<Delayed> delayed, FirstLeases first) {
            this(horizon, again, holes, delayed, first, false);
        }

        /** Creates a lease without the records that are delivered for the first time. */
        public Lease(long horizon, List<Long> again, List<Range> holes, List<Delayed> delayed) {
            this(horizon, again, holes, delayed, FirstLeases.UNKNOWN);
        }

        @Override
        public int sizeInBytes() {
            return (again.size() + first.offsets().count()) * 10 + holes.size() * 24 + delayed.size() * 46;
        }
    }

    /**
     * Declares that no worker holds a lease: the next leader may deliver unsettled records at once. Answers
     * {@link QueueResult.Rested}.
     */
    record Rest() implements QueueChange {}

    /**
     * Ends leases. Answers {@link QueueResult.Settled}.
     *
     * @param maxFailures a record with this number of failures is dead; 0: no limit
     * @param firstRank the {@link QueueRecord#rank} of the first settlement, from which the others count up. 0: none
     */
    record Settle(List<Settlement> settlements, int maxFailures, boolean survivesPurge, long firstRank)
            implements QueueChange {
        /** @param survivesPurge a record that was leased during a purge returns as any other */
        public Settle {
            settlements = List.copyOf(settlements);
        }

        public Settle(List<Settlement> settlements, int maxFailures, boolean survivesPurge) {
            this(settlements, maxFailures, survivesPurge, 0);
        }

        public Settle(List<Settlement> settlements, int maxFailures) {
            this(settlements, maxFailures, false);
        }

        @Override
        public int sizeInBytes() {
            return settlements.stream()
                    .mapToInt(one ->
                            one.kind() == Kind.ACK ? 26 : 62 + one.reason().length() * 3)
                    .sum();
        }
    }

    /**
     * Delivers dead records again, at their offsets. Answers {@link QueueResult.Redriven}.
     *
     * @param forgetFailures the failure count restarts at 0
     */
    record Redrive(List<Long> offsets, boolean forgetFailures) implements QueueChange {
        public Redrive {
            offsets = List.copyOf(offsets);
        }

        @Override
        public int sizeInBytes() {
            return offsets.size() * 10;
        }
    }

    /**
     * Retires records: no worker holds a lease on them, and none may receive them any more. Answers
     * {@link QueueResult.Retired}.
     *
     * @param keep the records are kept with the dead ones; otherwise they are discarded
     */
    record Retire(List<Retired> records, Cause cause, boolean keep, String reason) implements QueueChange {
        public Retire {
            records = List.copyOf(records);
        }

        @Override
        public int sizeInBytes() {
            return records.size() * 28 + reason.length() * 3;
        }
    }

    record Retired(long offset, RecordFacts facts) {}

    /**
     * Starts a rewind: records that are settled from an offset on are delivered again; see {@link Redo}. The last
     * rewind replaces earlier ones; a rewind to the log end cancels the current one. Answers
     * {@link QueueResult.Rewound}.
     */
    record Rewind(long to) implements QueueChange {}

    /**
     * Continues a rewind with its next records: those that are settled are delivered again. Answers
     * {@link QueueResult.Redone}.
     *
     * @param from the current offset of the rewind; if the rewind has moved since, nothing changes
     * @param to the offset at which the rewind continues
     */
    record Redo(long from, long to, List<Delayed> records) implements QueueChange {
        public Redo {
            records = List.copyOf(records);
        }

        @Override
        public int sizeInBytes() {
            return records.size() * 46;
        }
    }

    /**
     * Discards all waiting records below an offset. Workers may finish the records that they hold a lease on, but those
     * are not retried. Answers {@link QueueResult.Purged}.
     *
     * @param keepsDelayed delayed records stay if they have a row, and are not due yet
     * @param writesRuns as in a {@link Lease}
     */
    record Purge(long to, boolean keepsDelayed, boolean writesRuns) implements QueueChange {
        public Purge(long to) {
            this(to, false, false);
        }

        /** Whether a record with a row is discarded at a shard time. */
        public boolean discards(QueueRecord record, long timeMicros) {
            boolean isKept = keepsDelayed && record.isLater() && record.dueMicros() > timeMicros;
            return record.offset() < to && record.state() == QueueRecord.State.READY && !isKept;
        }
    }

    /**
     * Parks a key: its records are not delivered until it is unparked. Answers {@link QueueResult.Parked}.
     *
     * @param key null: unparks the key. The time of a parked key is that of the entry
     */
    record Park(long keyHash, @Nullable ParkedKey key) implements QueueChange {
        @Override
        public int sizeInBytes() {
            return key == null ? 20 : 40 + key.key().size() + key.reason().length() * 3;
        }
    }

    /**
     * Changes the delivery time of a delayed record that was never delivered, or cancels the record. Answers
     * {@link QueueResult.Postponed}.
     *
     * @param wasDueMicros the delivery time with which it was published: if that has passed and the record has no row,
     *     the change is too late
     */
    record Postpone(Delayed record, long wasDueMicros, boolean isCancelled) implements QueueChange {}

    /**
     * Discards dead and expired records permanently. Answers {@link QueueResult.Forgotten}.
     *
     * @param countsAsExpired retention has deleted the records
     */
    record Forget(List<Long> offsets, boolean countsAsExpired) implements QueueChange {
        public Forget(List<Long> offsets) {
            this(offsets, false);
        }

        public Forget {
            offsets = List.copyOf(offsets);
        }

        @Override
        public int sizeInBytes() {
            return offsets.size() * 10;
        }
    }

    /** Why a record must not be delivered any more. The numbers are stored in entries and never change. */
    enum Cause {
        /** No worker finished the record before it expired. */
        TIME_OVER(1, QueueRecord.State.EXPIRED),
        /** The queue exceeded its maximum length. */
        TOO_MANY(2, QueueRecord.State.DEAD),
        /** The record was a dead letter, and its source queue has a copy or a user discarded it. */
        RETURNED_TO_SOURCE(3, QueueRecord.State.DEAD);

        private final int number;
        private final QueueRecord.State state;

        Cause(int number, QueueRecord.State state) {
            this.number = number;
            this.state = state;
        }

        public int number() {
            return number;
        }

        /** Returns the state of a record that is kept for this cause. */
        QueueRecord.State state() {
            return state;
        }

        /** Returns the counts that a record adds for this cause. */
        QueueCounts count() {
            return switch (this) {
                case TIME_OVER -> QueueCounts.ONE_EXPIRED;
                case TOO_MANY -> QueueCounts.ONE_SURPLUS;
                case RETURNED_TO_SOURCE -> QueueCounts.ONE_ACKED;
            };
        }

        static @Nullable Cause of(int number) {
            for (Cause cause : values()) {
                if (cause.number == number) {
                    return cause;
                }
            }
            return null;
        }
    }

    /**
     * A record that must not be delivered before a time.
     *
     * @param dueMicros shard time
     */
    record Delayed(long offset, long dueMicros, RecordFacts facts) {}

    /** The offsets from {@code from} (inclusive) to {@code to} (exclusive). */
    record Range(long from, long to) {
        public static final Range EMPTY = new Range(0, 0);

        /** Returns the range, or {@link #EMPTY} if it contains no offset. */
        static Range of(long from, long to) {
            return from < to ? new Range(from, to) : EMPTY;
        }

        public boolean isEmpty() {
            return from >= to;
        }
    }

    /** How a lease ends or is extended. The numbers are stored in rows and entries and never change. */
    enum Kind {
        /** The record is done, permanently. */
        ACK(1),
        /** The worker returned the record; this does not count as a failure. */
        RELEASE(2),
        /** Processing failed, and the record is to be retried. */
        RETRY(3),
        /** Processing will never succeed: the record is dead. */
        REJECT(4),
        /** The worker did not settle the record in time: this counts as a failure. */
        EXPIRE(5),
        /** The worker is gone: this does not count as a failure. */
        LOSE(6),
        /** The lease is extended: nothing changes, and the answer says whether the lease is still valid. */
        EXTEND(7);

        private final int number;

        Kind(int number) {
            this.number = number;
        }

        public int number() {
            return number;
        }

        boolean isFault() {
            return this == RETRY || this == EXPIRE;
        }

        static @Nullable Kind of(int number) {
            for (Kind kind : values()) {
                if (kind.number == number) {
                    return kind;
                }
            }
            return null;
        }
    }

    /**
     * The outcome of a lease on one or more records.
     *
     * @param to exclusive; more than one record only with ACK and attempt 1
     * @param attempt the lease that this settles: how often the record had been delivered
     * @param delayMicros the record is not delivered again before this time has passed
     * @param reason at most {@link #MAX_REASON} characters are stored
     * @param facts of the record, as far as they are known
     */
    record Settlement(Kind kind, long from, long to, int attempt, long delayMicros, String reason, RecordFacts facts) {
        public static final int MAX_REASON = 1_000;

        public Settlement {
            if (to <= from || (to > from + 1 && (kind != Kind.ACK || attempt != 1))) {
                throw new IllegalArgumentException(
                        "invalid settlement: " + kind + " of [" + from + ", " + to + "), attempt " + attempt);
            }
            reason = reason.length() <= MAX_REASON ? reason : reason.substring(0, MAX_REASON);
        }

        /** Creates a settlement of one record, without delay and reason. */
        public static Settlement of(Kind kind, long offset, int attempt) {
            return new Settlement(kind, offset, offset + 1, attempt, 0, "", RecordFacts.NONE);
        }
    }
}
