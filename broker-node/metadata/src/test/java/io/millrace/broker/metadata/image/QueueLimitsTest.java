package io.millrace.broker.metadata.image;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class QueueLimitsTest {
    @Test
    void aLimitOfBytesIsOneOfMessagesOfMeanSize() {
        assertThat(QueueLimits.NONE.length(10, 1_000)).isEqualTo(Long.MAX_VALUE);
        assertThat(new QueueLimits(0, 5, 0, false).length(10, 1_000)).isEqualTo(5);
        QueueLimits both = new QueueLimits(0, 50, 2_000, false);
        assertThat(both.length(10, 1_000)).isEqualTo(20);
        assertThat(both.length(1_000, 10_000)).isEqualTo(50);
        assertThat(both.length(0, 0)).as("there is no mean yet").isEqualTo(50);
        assertThat(new QueueLimits(0, 0, 2_000, false).length(1_000, 10))
                .as("less than a byte each")
                .isEqualTo(2_000);
    }

    @Test
    void saysWhatCannotBe() {
        assertThat(QueueLimits.NONE.problem()).isNull();
        assertThat(new QueueLimits(-1, 0, 0, false).problem()).contains("ttl_millis");
        assertThat(new QueueLimits(QueueLimits.LONGEST_MILLIS + 1, 0, 0, false).problem())
                .contains("3,650 days");
        assertThat(new QueueLimits(0, 0, -1, false).problem()).contains("max_bytes");
        assertThat(new QueueLimits(0, 0, 1, false).areSet()).isTrue();
        assertThat(QueueLimits.NONE.areSet()).isFalse();
    }
}
