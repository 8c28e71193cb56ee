package io.millrace.broker.ops;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A histogram of recent durations. It counts in buckets, each an eighth wider than the one before, and reading resets
 * them. A quantile is at most an eighth too high. Any number of threads add, one reads.
 */
public final class RecentTimes {
    /** Number of buckets, from a microsecond to half an hour. */
    private static final int BUCKETS = 180;

    private static final double GROWTH = Math.log(1.125);
    private static final double FIRST_NANOS = 1_000;

    private final AtomicLongArray counts = new AtomicLongArray(BUCKETS);

    public void add(long nanos) {
        int bucket = nanos <= FIRST_NANOS ? 0 : (int) Math.ceil(Math.log(nanos / FIRST_NANOS) / GROWTH);
        counts.incrementAndGet(Math.min(BUCKETS - 1, bucket));
    }

    /** Returns quantiles of the durations since the last call, in seconds; NaN: there were none. */
    public double[] takeQuantiles(double... parts) {
        long[] taken = new long[BUCKETS];
        long all = 0;
        for (int bucket = 0; bucket < BUCKETS; bucket++) {
            taken[bucket] = counts.getAndSet(bucket, 0);
            all += taken[bucket];
        }
        double[] quantiles = new double[parts.length];
        for (int i = 0; i < parts.length; i++) {
            quantiles[i] = all == 0 ? Double.NaN : quantile(taken, (long) Math.ceil(parts[i] * all));
        }
        return quantiles;
    }

    private static double quantile(long[] taken, long rank) {
        long seen = 0;
        int bucket = 0;
        while (bucket < BUCKETS - 1 && seen + taken[bucket] < rank) {
            seen += taken[bucket];
            bucket++;
        }
        return FIRST_NANOS * Math.exp(bucket * GROWTH) / 1e9;
    }
}
