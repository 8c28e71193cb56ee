package io.millrace.it.load;

import java.util.Arrays;

/** How long acknowledgements took, to a tenth. Guarded by itself. */
public final class AckTimes {
    private static final double STEP = 1.1;

    /** By the logarithm of the microseconds. */
    private final long[] counts = new long[300];

    /** Forgets what was. */
    public synchronized void begin() {
        Arrays.fill(counts, 0);
    }

    /** Adds the times to a total that only the calling thread uses, and forgets them here. */
    public synchronized void drainTo(AckTimes total) {
        Arrays.setAll(total.counts, i -> total.counts[i] + counts[i]);
        begin();
    }

    synchronized void acknowledged(long sentNanos) {
        double micros = Math.max(1, (System.nanoTime() - sentNanos) / 1e3);
        counts[Math.min(counts.length - 1, (int) (Math.log(micros) / Math.log(STEP)))]++;
    }

    /** The time, in milliseconds, within which so many of a hundred came; 0 where none came. */
    public synchronized double millis(double percent) {
        double wanted = Arrays.stream(counts).sum() * percent / 100;
        double seen = 0;
        for (int i = 0; i < counts.length; i++) {
            seen += counts[i];
            if (seen > 0 && seen >= wanted) {
                return Math.pow(STEP, i + 1) / 1e3;
            }
        }
        return 0;
    }
}
