package io.millrace.broker.metadata.topic;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class PostponedTest {
    private final Postponed<Integer> work = new Postponed<>(3, 5);

    @Test
    void workIsDueWhenNoneIsAddedBetweenTwoChecks() {
        assertThat(work.add(List.of(1, 2))).isEmpty();
        assertThat(work.check()).isEmpty();

        assertThat(work.check()).containsExactly(1, 2);
        assertThat(work.isEmpty()).isTrue();
    }

    @Test
    void workIsDueAfterTheLastCheckAlthoughMoreIsAdded() {
        for (int round = 0; round < 2; round++) {
            work.add(List.of(1));
            assertThat(work.check()).isEmpty();
            work.add(List.of(2));
            assertThat(work.check()).isEmpty();
            work.add(List.of(3));
            assertThat(work.check()).containsExactly(1, 2, 3);
        }
    }

    @Test
    void workIsDueAtTheMaximumSize() {
        assertThat(work.add(List.of(1, 2, 3, 4))).isEmpty();

        assertThat(work.add(List.of(5))).containsExactly(1, 2, 3, 4, 5);
        assertThat(work.check()).isEmpty();
    }
}
