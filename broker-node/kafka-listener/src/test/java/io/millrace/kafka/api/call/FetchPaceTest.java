package io.millrace.kafka.api.call;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FetchPaceTest {
    /** The client needs 0.7 ms for a short response, and four times as long for a full one. */
    @ParameterizedTest
    @CsvSource({"100, 159", "3000, 10", "20000, 0", "100000, 0"})
    void onlyANearClientGetsMostlyShortResponses(long roundTripMicros, int expectedOf160) {
        FetchPace pace = new FetchPace();
        long micros = 0;
        int shortResponses = 0;
        for (int i = 0; i < 160; i++) {
            boolean isShort = pace.onRequest(micros * 1_000);
            pace.onResponse(micros * 1_000);
            shortResponses += isShort ? 1 : 0;
            micros += roundTripMicros + (isShort ? 700 : 2_800);
        }
        assertThat(shortResponses).isEqualTo(expectedOf160);
    }
}
