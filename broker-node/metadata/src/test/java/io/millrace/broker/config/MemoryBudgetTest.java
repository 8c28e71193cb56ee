package io.millrace.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryBudgetTest {
    /** The sums are percentages of the heap. {@code docs/operate/sizing.md} has those of the default heap. */
    @ParameterizedTest
    @CsvSource({"256, 84, 27, 44", "512, 109, 42, 44", "1024, 109, 42, 44", "4096, 109, 39, 44", "16384, 109, 38, 44"})
    void theLimitsHaveTheseSums(long heapMebibytes, long state, long requests, long caches) {
        long heap = heapMebibytes << 20;
        MemoryBudget budget =
                new ConfigLoader(2, heap).set("data-directory=data").load().memory();

        assertThat(Math.round(100.0 * budget.stateBytes() / heap)).isEqualTo(state);
        assertThat(Math.round(100.0 * budget.requestBytes() / heap)).isEqualTo(requests);
        assertThat(Math.round(100.0 * budget.cacheBytes() / heap)).isEqualTo(caches);
    }
}
