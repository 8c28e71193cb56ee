package io.millrace.replication.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class MissingPaddingTest {
    private static final int MIB = 1 << 20;

    private final MissingPadding missing = new MissingPadding();

    @Test
    void smallPayloadsNeedNoPadding() {
        for (int i = 0; i < 100_000; i++) {
            missing.add(200, 50_000);
        }
        assertThat(missing.bytes()).isZero();
    }

    @Test
    void entriesAndPaddingFillASegmentWithItsPayload() {
        long entries = MissingPadding.SEGMENT_PAYLOAD_BYTES / MIB;
        for (int i = 0; i < entries; i++) {
            missing.add(200, MIB);
        }
        assertThat(missing.bytes() + entries * 200).isEqualTo(RatisSettings.SEGMENT_BYTES);

        missing.add((int) missing.bytes(), 1);
        assertThat(missing.bytes()).isZero();
    }

    @Test
    void earlierEntriesDoNotCountForLaterPayloads() {
        missing.add(100_000, 0);
        missing.add(96, MIB);
        assertThat(missing.bytes()).isEqualTo(4_000);
    }

    @Test
    void atMostOneSegmentIsMissing() {
        for (int i = 0; i < 10_000; i++) {
            missing.add(200, 8 * MIB);
        }
        assertThat(missing.bytes()).isEqualTo(RatisSettings.SEGMENT_BYTES);
    }
}
