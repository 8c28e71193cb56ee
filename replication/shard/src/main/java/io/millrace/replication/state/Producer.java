package io.millrace.replication.state;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a producer on a partition. It is enough to distinguish the producer's next batch from a duplicate, a gap
 * and a stale batch.
 *
 * @param epoch of its last batch
 * @param coordinatorEpoch always 0; kept for the stored format
 * @param openFrom always -1; kept for the stored format. Open transactions have their own rows
 * @param batches its last batches under this epoch, oldest first, at most {@link #BATCHES_KEPT}
 */
public record Producer(short epoch, int coordinatorEpoch, long openFrom, List<Batch> batches) {
    /** The maximum number of requests that a producer has in flight. So a retry of each of them is recognised. */
    public static final int BATCHES_KEPT = 5;

    /** Ids from here on are derived from names that clients chose. The cluster assigns lower ids sequentially. */
    public static final long FIRST_NAMED = 1L << 62;

    public Producer {
        batches = List.copyOf(batches);
    }

    /** A batch that was appended. Sequences wrap: {@code lastSequence} may be below {@code firstSequence}. */
    public record Batch(int firstSequence, int lastSequence, long baseOffset, long timeMicros, int requestHash) {
        Content content() {
            return new Content(((lastSequence - firstSequence) & Integer.MAX_VALUE) + 1, requestHash);
        }
    }

    /**
     * What distinguishes two batches that begin with the same sequence.
     *
     * @param hash of the records that a named producer has published, or {@link #NO_HASH}
     */
    public record Content(int records, int hash) {
        public static final int NO_HASH = 0;

        /** Returns whether the batches are the same, as far as their hashes are known. */
        public boolean matches(Content other) {
            return records == other.records && (hash == other.hash || hash == NO_HASH || other.hash == NO_HASH);
        }
    }

    /**
     * Returns the state after a batch. Unconditional: a new epoch or an unknown producer starts with an empty state.
     */
    public static Producer after(@Nullable Producer before, AppendPart part, long timeMicros) {
        Batch batch = new Batch(
                part.baseSequence(),
                sequenceAfter(part.baseSequence(), part.lastOffsetDelta()),
                part.baseOffset(),
                timeMicros,
                part.requestHash());
        if (before == null || before.epoch != part.producerEpoch()) {
            return new Producer(part.producerEpoch(), 0, -1, List.of(batch));
        }
        List<Batch> kept = new ArrayList<>(before.batches);
        kept.add(batch);
        int from = Math.max(0, kept.size() - BATCHES_KEPT);
        return new Producer(before.epoch, before.coordinatorEpoch, before.openFrom, kept.subList(from, kept.size()));
    }

    /** Returns the sequence {@code steps} after another; after 2^31 - 1 comes 0. */
    public static int sequenceAfter(int sequence, int steps) {
        return (int) (((long) sequence + steps) & Integer.MAX_VALUE);
    }

    /** Returns the earlier batch that has exactly the sequences and records of this part, or null. */
    @Nullable
    public Batch find(AppendPart part) {
        for (Batch batch : batches) {
            if (batch.firstSequence() == part.baseSequence()
                    && batch.content().matches(new Content(part.lastOffsetDelta() + 1, part.requestHash()))) {
                return batch;
            }
        }
        return null;
    }

    /** Returns the content of the batch that begins with this sequence, or null. */
    public @Nullable Content contentFrom(int sequence) {
        return batches.stream()
                .filter(batch -> batch.firstSequence() == sequence)
                .map(Batch::content)
                .findAny()
                .orElse(null);
    }

    /**
     * Returns whether a client chose the producer's name. Such a producer numbers its requests instead of its records.
     */
    public static boolean isNamed(long producerId) {
        return producerId >= FIRST_NAMED;
    }

    /** Returns whether a number is above that of the last batch, by less than 2^30: after 2^31 - 1 comes 0. */
    public boolean isRisenTo(int number) {
        if (batches.isEmpty()) {
            return true;
        }
        int step = (number - batches.get(batches.size() - 1).firstSequence()) & Integer.MAX_VALUE;
        return step > 0 && step < 1 << 30;
    }

    /** Returns the first sequence of the next batch in this epoch. */
    public int nextSequence() {
        return batches.isEmpty()
                ? 0
                : sequenceAfter(batches.get(batches.size() - 1).lastSequence(), 1);
    }

    /**
     * Returns whether the producer's last batch is older than a shard time. A producer with an open transaction is not
     * idle.
     */
    public boolean isIdleSince(long micros) {
        long last = batches.isEmpty()
                ? Long.MIN_VALUE
                : batches.get(batches.size() - 1).timeMicros();
        return openFrom < 0 && last < micros;
    }
}
