package io.millrace.broker.rpc.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.state.row.OffsetGaps;
import io.millrace.v1.SubscribedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BackwardPartitionTest {
    private static final int RECORD_BYTES = 10_000;
    private static final int MATCHES = 2_000;

    /** The log has records below {@code gapStart}, and one after the gap. All of them match. */
    @ParameterizedTest
    @ValueSource(longs = {5_000, 1_000_000, 3_000_000_000L})
    void theNewestRecordsBeforeAGapAreFoundWithoutReadingTheWholeLog(long gapStart) {
        long gapEnd = gapStart + OffsetGaps.SIZE;
        var partition = new BackwardPartition(new SubscribedPartition(0, 0, 0, gapEnd + 1), 1 << 20, change -> {});
        List<Long> found = new ArrayList<>();
        long bytes = 0;
        while (found.size() < MATCHES) {
            SubscribedPartition window = partition.openWindow();
            long next = window.next();
            while (next < window.end() && !partition.isWindowTooLarge(next)) {
                if (next >= gapStart && next < gapEnd) {
                    next = gapEnd;
                    continue;
                }
                partition.scanned(next, RECORD_BYTES);
                partition.add(new MergedPartition.Match(
                        SubscribedRecord.newBuilder().setOffset(next++).build(), 0));
                bytes += RECORD_BYTES;
                assertThat(bytes).isLessThan(300 << 20);
            }
            partition.closeWindow(next, 0);
            while (partition.hasMatch()) {
                found.add(partition.takeMatch().getOffset());
            }
        }

        assertThat(found.get(0)).isEqualTo(gapEnd);
        assertThat(found.subList(1, MATCHES))
                .isEqualTo(LongStream.range(1, MATCHES)
                        .mapToObj(back -> gapStart - back)
                        .toList());
    }
}
