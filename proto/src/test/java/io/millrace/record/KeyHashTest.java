package io.millrace.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KeyHashTest {
    @Test
    void aModuloGrowthSplitsExactlyIfEachPartitionHasTheKeysOfOneEarlierPartition() {
        for (int before = 1; before <= 12; before++) {
            for (int after = before; after <= 40; after++) {
                assertThat(KeyHash.moduloSplits(before, after))
                        .as("%d to %d", before, after)
                        .isEqualTo(hasOneSourceEach(before, after));
            }
        }
    }

    private static boolean hasOneSourceEach(int before, int after) {
        return IntStream.range(0, before * after)
                .allMatch(hash -> KeyHash.modulo(hash, before) == KeyHash.modulo(KeyHash.modulo(hash, after), before));
    }
}
