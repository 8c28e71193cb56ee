package io.millrace.cli.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.FakeTerminal;
import io.millrace.client.ConsumerRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class WatchedSourceTest {
    private static final List<ConsumerRecord> RECORD =
            List.of(new ConsumerRecord("t", 0, 0, 0, null, null, List.of(), 0));

    private final FakeTerminal fake = new FakeTerminal();
    private final AtomicLong nanos = new AtomicLong();
    private List<ConsumerRecord> records = List.of();
    private Optional<String> trouble = Optional.empty();

    private final WatchedSource source = new WatchedSource(
            timeout -> {
                nanos.addAndGet(timeout.toNanos());
                return records;
            },
            () -> trouble,
            fake.at(nanos::get));

    private void run(int seconds, Optional<String> problem, List<ConsumerRecord> returned) {
        trouble = problem;
        records = returned;
        for (int i = 0; i < seconds; i++) {
            assertThat(source.poll(Duration.ofSeconds(1))).isEqualTo(returned);
        }
    }

    @Test
    void aShortProblemIsNotReported() {
        run(3, Optional.of("no leader"), List.of());
        run(60, Optional.empty(), List.of());
        assertThat(fake.err()).isEmpty();
    }

    @Test
    void aLastingProblemIsReportedOnceUntilRecordsArriveAgain() {
        run(60, Optional.of("the store is down"), List.of());
        run(10, Optional.empty(), List.of());
        run(60, Optional.of("the store is still down"), List.of());
        run(10, Optional.empty(), RECORD);
        run(60, Optional.of("access is denied"), List.of());
        assertThat(fake.err().lines())
                .containsExactly("millrace: waiting: the store is down", "millrace: waiting: access is denied");
    }
}
