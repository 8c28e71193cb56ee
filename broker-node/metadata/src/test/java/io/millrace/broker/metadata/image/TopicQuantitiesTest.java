package io.millrace.broker.metadata.image;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.error.Fault;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicQuantitiesTest {
    @ParameterizedTest
    @CsvSource({
        "retention.millis,        7d,       604800000",
        "retention.millis,        1h30m,    5400000",
        "retention.millis,        5000,     5000",
        "retention.millis,        -1,       -1",
        "retention.bytes,         10 GiB,   10737418240",
        "max.batch.bytes,         1MB,      1000000",
        "message.id.window.millis, 10m,     600000",
        "timestamp.type,          CreateTime, CreateTime",
        "retention.millis,        soon,     soon"
    })
    void storesPlainNumbersWhichEveryReleaseReads(String key, String typed, String stored) {
        assertThat(TopicQuantities.plain(Map.of(key, typed))).isEqualTo(Map.of(key, stored));
    }

    @Test
    void namesTheCauseAndTheRange() {
        assertThat(TopicConfig.fault("topic:t", Map.of("retention.bytes", "10M"), 1 << 20))
                .extracting(Fault::message)
                .asString()
                .contains("retention.bytes: '10M' is ambiguous: write MiB")
                .contains("or 1024 to 1125899906842624 bytes");
        assertThat(TopicConfig.fault("topic:t", Map.of("retention.millis", "5"), 1 << 20))
                .extracting(Fault::message)
                .asString()
                .contains("retention.millis: '5' is not allowed");
    }
}
