package io.millrace.cli.resume;

import io.millrace.client.ConsumerRecord;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The records that a topic has received since the last checkpoint of a stopped import, as fingerprints. Each of them can
 * stand for one equal record of the input. Not thread safe.
 */
public final class Unconfirmed {
    /** Each record takes 24 bytes, and twice as many while the records are sorted. */
    static final int MAX_RECORDS = 4_000_000;

    private final boolean comparesTimes;
    private final long[] sorted;

    /** For the first of equal fingerprints, how many of them were taken. */
    private final int[] taken;

    private long remaining;

    private Unconfirmed(boolean comparesTimes, long[] sorted, long records) {
        this.comparesTimes = comparesTimes;
        this.sorted = sorted;
        this.taken = new int[sorted.length];
        this.remaining = records;
    }

    public static Unconfirmed none() {
        return new Builder(false).build();
    }

    boolean isEmpty() {
        return remaining == 0;
    }

    /**
     * Removes one equal record, and returns whether there was one.
     *
     * @param timestampMillis null if the input has none
     */
    boolean take(long fingerprint, @Nullable Long timestampMillis) {
        if (isEmpty()) {
            return false;
        }
        long wanted = (comparesTimes && timestampMillis != null)
                ? Fingerprints.with(fingerprint, timestampMillis)
                : fingerprint;
        int first = firstNotBelow(wanted);
        int next = first == sorted.length ? first : first + taken[first];
        if (next == sorted.length || sorted[next] != wanted) {
            return false;
        }
        taken[first]++;
        remaining--;
        return true;
    }

    private int firstNotBelow(long wanted) {
        int low = 0;
        int high = sorted.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (sorted[middle] < wanted) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Collects the records. */
    public static final class Builder {
        private final boolean comparesTimes;
        private final LongStream.Builder fingerprints = LongStream.builder();
        private long records;

        /** @param comparesTimes whether the topic is known to keep the timestamps of producers */
        public Builder(boolean comparesTimes) {
            this.comparesTimes = comparesTimes;
        }

        public Builder add(List<ConsumerRecord> found) {
            for (ConsumerRecord record : found) {
                long fingerprint = Fingerprints.of(record.key(), record.value(), record.headers());
                fingerprints.add(fingerprint).add(Fingerprints.with(fingerprint, record.timestampMillis()));
            }
            records += found.size();
            return this;
        }

        public Unconfirmed build() {
            long[] all = fingerprints.build().toArray();
            Arrays.sort(all);
            return new Unconfirmed(comparesTimes, all, records);
        }
    }
}
