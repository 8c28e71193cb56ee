package io.millrace.kafka.group.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.Seeds;

class ConsumerGroupModelTest {
    @Seeds(50)
    void randomHistoriesKeepTheInvariants(long seed) {
        assertThat(ConsumerGroupModel.failure(seed)).isEmpty();
    }
}
