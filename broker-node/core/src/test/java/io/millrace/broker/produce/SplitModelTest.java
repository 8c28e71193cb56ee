package io.millrace.broker.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.Seeds;

class SplitModelTest {
    @Seeds(50)
    void everyReaderGetsEachKeyInOrderAndOnce(long seed) {
        assertThat(SplitModel.failure(seed)).isEmpty();
    }
}
