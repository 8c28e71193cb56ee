package io.millrace.replication.payload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.payload.InlineCopies.Segment;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class InlineCopiesTest {
    private static final int SEGMENT = 2 << 20;
    private static final long AGE = InlineCopies.MAX_AGE.toNanos();

    private final InlineCopies copies = new InlineCopies(SEGMENT);

    /** Returns segments of ten entries each, the last of which is open. */
    private static List<Segment> segments(long bytes) {
        List<Segment> segments = new ArrayList<>();
        for (long left = bytes, first = 0; left > 0; left -= SEGMENT, first += 10) {
            segments.add(new Segment(first, left > SEGMENT ? first + 9 : -1, Math.min(left, SEGMENT)));
        }
        return segments;
    }

    @Test
    void admitsOnlySmallEntriesIntoALogThatIsNotTooLong() {
        assertThat(copies.admits(100, InlineCopies.MAX_BYTES)).isTrue();
        assertThat(copies.admits(100, InlineCopies.MAX_BYTES + 1)).isFalse();
        assertThat(copies.admits(InlineCopies.MAX_BYTES + 1, 1)).isFalse();

        copies.measured(segments(InlineCopies.MAX_LOG_BYTES - 1));
        assertThat(copies.admits(100, 1)).isTrue();
        copies.add(7, 1, true, 0);
        assertThat(copies.admits(100, 1)).isFalse();
        copies.measured(segments(SEGMENT));
        assertThat(copies.admits(100, 1)).isTrue();
    }

    @Test
    void keepsTheNewestPartOfTheLog() {
        assertThat(copies.surplus(segments(InlineCopies.KEPT_LOG_BYTES), 0)).isEqualTo(-1);
        assertThat(copies.surplus(segments(InlineCopies.KEPT_LOG_BYTES + 2 * SEGMENT), 0))
                .isEqualTo(19);
    }

    @Test
    void anOldCopyIsDueWithItsWholeSegment() {
        copies.add(13, 500, true, 0);
        copies.add(14, 300, false, 1);
        assertThat(copies.missingPaddingBytes(AGE - 1)).isZero();
        assertThat(copies.surplus(segments(4L * SEGMENT), AGE - 1)).isEqualTo(-1);

        assertThat(copies.missingPaddingBytes(AGE)).isEqualTo(SEGMENT - 300);
        assertThat(copies.surplus(segments(4L * SEGMENT), AGE)).isEqualTo(19);
        copies.add(15, SEGMENT, false, AGE);
        assertThat(copies.missingPaddingBytes(100 * AGE)).isZero();
    }

    @Test
    void aTrickleIsPaddedOncePerMaximumAge() {
        long second = AGE / InlineCopies.MAX_AGE.toSeconds();
        long padding = 0;
        for (long now = 0, index = 0; now < 10 * AGE; now += second) {
            copies.add(index++, 100, true, now);
            long missing = copies.missingPaddingBytes(now);
            copies.add(index++, (int) missing, false, now);
            padding += missing;
        }
        assertThat(padding).isBetween(7L * SEGMENT, 11L * SEGMENT);
    }

    @Test
    void anErasureWaitsOnlyForEarlierCopies() {
        assertThat(copies.expire(5)).isZero();
        copies.add(7, 100, true, 0);
        assertThat(copies.expire(9)).isEqualTo(8);
        copies.add(10, 100, true, 0);
        assertThat(copies.expire(9)).isEqualTo(8);
        assertThat(copies.missingPaddingBytes(0)).isEqualTo(SEGMENT - 100);
    }

    @Test
    void anErasureCoversCopiesThatReplaceTruncatedOnes() {
        copies.add(100, 100, true, 0);
        copies.add(90, 100, true, 0);

        assertThat(copies.expire(95)).isEqualTo(96);
    }

    @Test
    void anyEntryFromBeforeAStartMayBeACopy() {
        copies.recovered(20, 0);

        assertThat(copies.expire(9)).isEqualTo(10);
        assertThat(copies.lastDue(0)).isEqualTo(20);
        assertThat(copies.missingPaddingBytes(0)).isZero();
    }
}
