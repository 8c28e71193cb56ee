package io.millrace.broker.metadata.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.millrace.broker.config.Settings.Offload;
import io.millrace.error.FaultException;
import io.millrace.replication.state.Retention;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With {@code -Dmillrace.rewrite=true}, writes the reference page. */
class TopicSettingTest {
    private static final Path PAGE = Path.of("..", "..", "docs", "reference", "topic-settings.md");

    @ParameterizedTest
    @CsvSource({
        "retention.millis,        7d,       604800000",
        "retention.millis,        1h30m,    5400000",
        "retention.millis,        5000,     5000",
        "retention.millis,        +5000,    +5000",
        "retention.millis,        -1,       -1",
        "retention.bytes,         10 GiB,   10737418240",
        "max.batch.bytes,         1MB,      1000000",
        "message.id.window.millis, 10m,     600000",
        "timestamp.type,          CreateTime, CreateTime"
    })
    void storesPlainNumbersWhichEveryReleaseReads(String key, String typed, String stored) {
        assertThat(TopicConfig.parse("topic:t", Map.of(key, typed), 1 << 20)).isEqualTo(Map.of(key, stored));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "retention.bytes  | 10M  | retention.bytes: '10M' is ambiguous: use MiB | or 1024 to 1125899906842624 bytes",
                "retention.millis | 5    | retention.millis: '5' is invalid | -1 (unlimited)",
                "retention.millis | soon | retention.millis: 'soon' | milliseconds",
                "retention.millis | 99999999999999999999 | is invalid | milliseconds",
                "max.batch.bytes  | 2MiB | max.batch.bytes: '2097152' is invalid | 1024 to 1048576 bytes",
                "cleanup.policy   | forget | cleanup.policy: 'forget' is invalid | 'compact,delete' or 'none'"
            })
    void namesTheCauseAndTheRange(String key, String value, String cause, String range) {
        assertThatExceptionOfType(FaultException.class)
                .isThrownBy(() -> TopicConfig.parse("topic:t", Map.of(key, value), 1 << 20))
                .withMessageContainingAll(cause, range);
    }

    @Test
    void otherSpellingsOfAChoiceHaveTheSameEffect() {
        Map<String, String> typed = Map.of("cleanup.policy", "delete, compact", "timestamp.type", "logappendtime");
        assertThat(TopicConfig.effective(
                                TopicConfig.parse("topic:t", typed, 1 << 20), 1 << 20, Retention.FOREVER, Offload.AUTO)
                        .asMap())
                .containsEntry("cleanup.policy", "compact,delete")
                .containsEntry("timestamp.type", "LogAppendTime");
    }

    @Test
    void theReferencePageMatchesTheDeclarations() throws IOException {
        StringBuilder page = new StringBuilder("""
                # Topic settings

                <!-- Generated from TopicSetting by TopicSettingTest with -Dmillrace.rewrite=true. -->

                Set them when you create a topic, or change them at any time:

                ```
                millrace topic alter flights --set retention.millis=7d
                ```

                Sizes and durations are plain numbers, or have a unit: `64KiB`, `10MB`, `90s`, `1h30m`, `7d`.
                Kafka clients use the Kafka name where there is one. See [Kafka compatibility](kafka.md#topic-settings) for Kafka's other settings.
                The retention settings apply only if `cleanup.policy` includes `delete`.
                For the settings of a broker, see [configuration](configuration.md).

                | setting | Kafka name | default | allowed values | meaning |
                | --- | --- | --- | --- | --- |
                """);
        for (TopicSetting setting : TopicSetting.values()) {
            String allowed = setting == TopicSetting.MAX_BATCH_BYTES
                    ? setting.min() + " bytes to the broker's `limits.max-batch-bytes`"
                    : setting.allowed(0).replace('\'', '`');
            page.append(String.join(
                            " | ",
                            "| " + code(setting.key()),
                            code(setting.kafkaName()),
                            code(setting.defaultValue()),
                            allowed,
                            setting.meaning()))
                    .append(" |\n");
        }
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.writeString(PAGE, page);
        }
        assertThat(PAGE).hasContent(page.toString());
    }

    private static String code(@Nullable String text) {
        return text == null ? "" : "`" + text + "`";
    }
}
