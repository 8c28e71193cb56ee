package io.millrace.broker.queue.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.ManualTime;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ShardTimeTest {
    private final ManualTime time = new ManualTime();
    private final ShardTime shardTime = new ShardTime(time);

    @Test
    void goesOnFromWhatWasHeard() {
        shardTime.heard(1_000);
        time.advance(Duration.ofMillis(2));
        assertThat(shardTime.micros()).isEqualTo(3_000);
        assertThat(shardTime.isPast(3_000)).isTrue();
        assertThat(shardTime.isPast(3_001)).isFalse();
        assertThat(shardTime.nanosAt(4_000) - time.getAsLong()).isEqualTo(TimeUnit.MILLISECONDS.toNanos(1));
    }

    @Test
    void anEntryThatIsHeardOfLateDoesNotSetItBack() {
        shardTime.heard(1_000);
        time.advance(Duration.ofDays(3));
        shardTime.heard(1_500);
        assertThat(shardTime.micros()).isEqualTo(1_000 + TimeUnit.DAYS.toMicros(3));
    }

    @Test
    void nothingIsPastBeforeAnythingWasHeard() {
        assertThat(shardTime.isPast(1)).isFalse();
    }
}
