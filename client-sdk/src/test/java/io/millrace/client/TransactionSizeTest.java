package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TransactionSizeTest {
    @Test
    void takesWhatFitsAfterATimeoutAndHalfAfterAnotherFailure() {
        TransactionSize size = new TransactionSize(30_000);
        size.ended(3_000, 45_000, false);
        assertThat(size.maxRecords()).isEqualTo(500);
        size.ended(500, 7_500, true);
        assertThat(size.maxRecords()).isEqualTo(500);

        size.ended(500, 10, false);
        assertThat(size.maxRecords()).isEqualTo(250);
        size.ended(0, 0, false);
        size.ended(250, 10, true);
        assertThat(size.maxRecords()).isEqualTo(500);
    }
}
