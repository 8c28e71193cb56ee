package io.millrace.mirror.copy;

import static io.millrace.mirror.copy.TestBatches.compacted;
import static io.millrace.mirror.copy.TestBatches.marker;
import static io.millrace.mirror.copy.TestBatches.plain;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.mirror.copy.CommittedBatches.Batch;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BatchComparisonTest {
    private static final List<Batch> SOURCE = List.of(
            plain(0, 0, "a", "b"),
            plain(2, 0, "c", "d"),
            compacted(plain(4, 0, "e", "f", "g"), delta -> delta == 0),
            marker(7, 0, 1, true));
    private static final List<Batch> LOCAL = List.of(plain(0, 5, "a", "b"), plain(4, 5, "e", "f", "other"));

    private static List<String> differences(boolean isCompacted, long from, long to) {
        BatchComparison comparison = new BatchComparison(isCompacted);
        comparison.compare(SOURCE.iterator(), LOCAL.iterator(), from, to);
        return comparison.differences().stream()
                .map(one -> one.getFirstOffset() + "-" + one.getLastOffset() + " " + one.getReason())
                .toList();
    }

    @Test
    void reportsEachKindOfDifferenceWithinTheRange() {
        assertThat(differences(false, 0, 8))
                .containsExactly("2-3 missing here", "4-4 only here", "6-6 different content");
        assertThat(differences(false, 3, 6)).containsExactly("3-3 missing here", "4-4 only here");
    }

    @Test
    void inACompactedTopicOnlyTheContentCanDiffer() {
        assertThat(differences(true, 0, 8)).containsExactly("6-6 different content");
    }

    @Test
    void aSweepKnowsTheOffsetsThatHaveRecords() {
        assertThat(LongStream.range(-1, 10).filter(RecordOffsets.of(SOURCE)::contains))
                .containsExactly(0L, 1L, 2L, 3L, 5L, 6L, 7L);
    }
}
