package io.millrace.broker.rpc.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.clean.Erasures;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StreamSizesTest {
    private final StreamSizes sizes = new StreamSizes();

    @Test
    void growsOnlyWhileTheAnswersAreLarge() {
        sizes.answered(1_000, false);
        assertThat(sizes.hasGrown()).isFalse();

        sizes.answered(sizes.readBytes(), false);
        assertThat(sizes.readBytes()).isEqualTo(2 << 20);

        sizes.answered(1_000, false);
        assertThat(sizes.hasGrown()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(longs = {1_000_000, 3_000_000, 10_000_000, 100_000_000})
    void afterADiscardTwoAnswersAlwaysFitTheTimeUntilTheyExpire(long bytesPerSecond) {
        sizes.discarded();
        for (int answer = 0; answer < 100; answer++) {
            long nanos = sizes.readBytes() * 1_000_000_000L / bytesPerSecond;
            assertThat(2 * nanos).isLessThan(Erasures.MAX_UNSENT_TIME.toNanos());
            sizes.answered(sizes.readBytes(), true);
            sizes.sent(nanos);
        }
        assertThat((long) sizes.readBytes()).isGreaterThanOrEqualTo(Math.min(bytesPerSecond / 10, 6 << 20));
    }
}
