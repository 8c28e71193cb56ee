package io.millrace.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SlowDeleteTest {
    @Test
    void thePaceRisesWithEachGibibyteOfBacklog() {
        assertThat(IntStream.of(0, 1, 4, 5, 13).mapToLong(files -> SlowDelete.pauseNanos(LogConfig.DEFAULT, files)))
                .containsExactly(100_000_000L, 100_000_000L, 100_000_000L, 50_000_000L, 25_000_000L);
    }
}
