package io.millrace.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProducerRecordTest {
    private final ProducerRecord record = ProducerRecord.of("jobs", new byte[0]);

    @Test
    void acceptsTheMaximumOfEachQueueOption() {
        ProducerRecord job = record.deliveredAfter(Duration.ofDays(366))
                .expiresAfter(Duration.ofDays(365))
                .withPriority(31);

        assertThat(job.headers())
                .map(header -> new String(requireNonNull(header.value()), UTF_8))
                .containsExactly("31622400000", "31536000000", "31");
    }

    @Test
    void anOptionReplacesItsEarlierValue() {
        ProducerRecord job =
                record.withPriority(1).withMessageId("a").withPriority(2).withMessageId("b");

        assertThat(job.headers())
                .map(header -> new String(requireNonNull(header.value()), UTF_8))
                .containsExactly("2", "b");
    }

    @ParameterizedTest
    @CsvSource({"-PT1S, -PT1S, -1", "P367D, P366D, 32"})
    void refusesQueueOptionsOutsideTheirRanges(Duration delay, Duration timeToLive, int priority) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> record.deliveredAfter(delay))
                .withMessageContaining("between 0 and 366 days");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> record.expiresAfter(timeToLive))
                .withMessageContaining("between 0 and 365 days");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> record.withPriority(priority))
                .withMessageContaining("between 0 and 31");
    }

    @Test
    void newHeadersKeepTheIdAndTheDelay() {
        ProducerRecord record = ProducerRecord.of("t", null)
                .withHeaders(List.of(Header.of("old", "1")))
                .withMessageId("a")
                .deliveredAfter(Duration.ofSeconds(1))
                .withHeaders(List.of(Header.of("new", "2")));

        assertThat(record.headers())
                .extracting(Header::key)
                .containsExactly("new", "millrace-message-id", "millrace-delay-millis");
    }
}
