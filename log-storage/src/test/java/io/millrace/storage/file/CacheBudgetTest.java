package io.millrace.storage.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Replays of 3 GiB that was read before, in reads of 1 MiB. */
class CacheBudgetTest {
    private static final int READS = 3072;
    private static final int LENGTH = 1 << 20;

    // The costs of a read in nanoseconds per byte, in the proportions of measured replays.
    private static final double DIRECT = 1;
    private static final double FILLING = 1.5;
    private static final double CACHED = 0.7;

    private final CacheBudget budget = new CacheBudget();
    private final BitSet cached = new BitSet();

    /** Returns the cost. */
    private double read(int number, double directCost) {
        if (cached.get(number)) {
            budget.onCachedRead(LENGTH);
            return CACHED;
        }
        if (budget.tryFill(LENGTH)) {
            cached.set(number);
            return FILLING;
        }
        budget.onDirectRead(LENGTH, (long) (directCost * LENGTH));
        return directCost;
    }

    @Test
    void noReplayIsNoticeablySlowerThanTheOneBeforeAndTheLastIsCached() {
        double before = DIRECT;
        for (int replay = 0; replay < 8; replay++) {
            double cost = IntStream.range(0, READS)
                            .mapToDouble(number -> read(number, DIRECT))
                            .sum()
                    / READS;
            assertThat(cost).isLessThan(1.06 * before);
            before = cost;
        }
        assertThat(cached.cardinality()).isEqualTo(READS);
    }

    @Test
    void eightReadersOfOneRangeReadItAtMostTwiceFromTheDisk() {
        int diskReads = 0;
        for (int number = 0; number < READS; number++) {
            budget.onDirectRead(LENGTH, LENGTH);
            diskReads++;
            for (int reader = 1; reader < 8; reader++) {
                diskReads += read(number, DIRECT) == CACHED ? 0 : 1;
            }
        }
        assertThat(diskReads).isLessThan(2 * READS + 128);
    }

    @Test
    void theFirstRepetitionOnASlowDiskFillsTheCache() {
        IntStream.range(0, READS).forEach(number -> budget.onDirectRead(LENGTH, 8L * LENGTH));

        IntStream.range(0, READS).forEach(number -> read(number, 8));

        assertThat(cached.cardinality()).isEqualTo(READS);
    }
}
