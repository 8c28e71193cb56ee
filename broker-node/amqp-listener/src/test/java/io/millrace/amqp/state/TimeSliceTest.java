package io.millrace.amqp.state;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class TimeSliceTest {
    private static final long FRAME_NANOS = 50_000;
    private static final long PAUSE_NANOS = 300_000_000;

    private final TimeSlice slice = new TimeSlice();

    private int framesUntilItWaits() {
        int frames = 1;
        while (!slice.spend(FRAME_NANOS)) {
            frames++;
        }
        return frames;
    }

    @Test
    void aFloodWaitsAfterThreeSlicesAndThenAfterEach() {
        assertThat(framesUntilItWaits()).isEqualTo(63);
        slice.end();
        assertThat(framesUntilItWaits()).isEqualTo(21);
    }

    @Test
    void aLightClientDoesNotWaitBecauseOfOccasionalPauses() {
        for (int i = 0; i < 100; i++) {
            assertThat(slice.spend(i % 5 == 0 ? PAUSE_NANOS : FRAME_NANOS)).isFalse();
            slice.end();
        }
    }
}
