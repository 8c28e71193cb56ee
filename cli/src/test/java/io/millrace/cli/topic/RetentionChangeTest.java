package io.millrace.cli.topic;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.millrace.client.PartitionDescription;
import io.millrace.client.Placement;
import io.millrace.client.TopicDescription;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The topic has 5,000 bytes, and its oldest record is two days old. */
final class RetentionChangeTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                     | retention.millis=1d    | ''               | retention.millis
            ''                     | retention.millis=3d    | ''               | ''
            ''                     | retention.millis=never | ''               | ''
            ''                     | retention.bytes=4KB    | ''               | retention.bytes
            ''                     | retention.bytes=6000   | ''               | ''
            ''                     | cleanup.policy=compact | ''               | cleanup.policy
            ''                     | max.batch.bytes=2000   | retention.millis | ''
            retention.millis=1000  | retention.millis=1d    | ''               | ''
            retention.millis=-1    | ''                     | retention.millis | retention.millis
            cleanup.policy=compact | retention.millis=1d    | ''               | ''
            cleanup.policy=compact | cleanup.policy=delete  | ''               | retention.millis
            cleanup.policy=compact | cleanup.policy=delete retention.millis=-1 retention.bytes=-1 | '' | ''
            """)
    void namesTheSettingThatMayDeleteExistingRecords(String before, String set, String reset, String deleting) {
        Instant now = Instant.parse("2026-01-31T00:00:00Z");
        var retention = new PartitionDescription.Retention(now.minus(Duration.ofDays(2)), null, List.of());
        var partition = new PartitionDescription(0, 1, 1, 1, 0, 1L << 31, 0, 5, 5, 5_000, retention, 0);
        Map<String, String> effective =
                new HashMap<>(settings("cleanup.policy=delete retention.millis=-1 retention.bytes=-1"));
        effective.putAll(settings(before));
        var topic = new TopicDescription(
                "t",
                "",
                Placement.RANGES,
                1,
                List.of(partition),
                settings(before),
                effective,
                1,
                "on",
                List.of(),
                false,
                null);

        assertThat(new RetentionChange(topic, settings(set), List.of(reset), now)
                        .deletingSetting()
                        .orElse(""))
                .isEqualTo(deleting);
    }

    private static Map<String, String> settings(String text) {
        return Splitter.on(' ').omitEmptyStrings().withKeyValueSeparator('=').split(text);
    }
}
