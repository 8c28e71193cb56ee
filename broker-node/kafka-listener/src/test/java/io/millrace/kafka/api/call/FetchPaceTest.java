package io.millrace.kafka.api.call;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FetchPaceTest {
    private static final int SHORT_BYTES = 1 << 20;
    private static final int FULL_BYTES = 4 << 20;

    private final FetchPace pace = new FetchPace();
    private final Random random = new Random(1);
    private long nanos;

    @ParameterizedTest
    @CsvSource({"50, 400", "100, 700", "100, 1600"})
    void aNearClientGetsShortResponsesWhateverItsSpeed(long roundTripMicros, long microsPerShort) {
        assertThat(shortShare(roundTripMicros, microsPerShort)).isGreaterThan(0.85);
    }

    @ParameterizedTest
    @CsvSource({"1500, 700", "1000, 400", "3000, 700"})
    void aClientInAnotherZoneGetsFullResponses(long roundTripMicros, long microsPerShort) {
        assertThat(shortShare(roundTripMicros, microsPerShort)).isLessThan(0.03);
    }

    @Test
    void aFarClientIsNotDelayedByTests() {
        assertThat(shortShare(20_000, 700)).isZero();
    }

    @Test
    void theSizeFollowsAChangeOfTheDistance() {
        assertThat(shortShare(100, 700)).isGreaterThan(0.85);
        assertThat(shortShare(3_000, 700)).isLessThan(0.03);
        assertThat(shortShare(100, 700)).isGreaterThan(0.85);
    }

    @Test
    void aClientAtTheEndOfTheLogIsNotLimited() {
        for (int i = 0; i < 1_000; i++) {
            assertThat(pace.onRequest(i * 100_000L)).isFalse();
            pace.onResponse(i * 100_000L, 200_000);
        }
    }

    /**
     * Replays 2 GiB, and returns the share of the bytes that came in short responses. A byte of a full response takes
     * the client a third longer, and every tenth response meets a pause.
     */
    private double shortShare(long roundTripMicros, long microsPerShort) {
        long total = 0;
        long inShort = 0;
        while (total < 2L << 30) {
            boolean isShort = pace.onRequest(nanos);
            int bytes = isShort ? SHORT_BYTES : FULL_BYTES;
            pace.onResponse(nanos, bytes);
            total += bytes;
            inShort += isShort ? bytes : 0;
            long pauseMicros = random.nextInt(10) == 0 ? random.nextInt(3_000) : 0;
            nanos += 1_000 * (roundTripMicros + (isShort ? microsPerShort : microsPerShort * 16 / 3) + pauseMicros);
        }
        return (double) inShort / total;
    }
}
