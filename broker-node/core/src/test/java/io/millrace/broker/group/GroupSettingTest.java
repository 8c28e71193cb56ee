package io.millrace.broker.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GroupSettingTest {
    private static final String RESET = "share.auto.offset.reset";

    @ParameterizedTest
    @CsvSource({
        "share.auto.offset.reset, by_duration:P1DT2H",
        "share.isolation.level, read_uncommitted",
        "share.partition.max.record.locks, 200",
        "share.renew.acknowledge.enable, false",
        "share.assignment.interval.ms, 0",
        "consumer.assignment.interval.ms, 15000"
    })
    void aValidValueIsAccepted(String key, String value) {
        assertThat(GroupSetting.normalize(key, value)).isEqualTo(value);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "by_duration",
                "by_duration:",
                "by_duration:1h",
                "by_duration:-PT1H",
                "by_duration:P99999999999999999999D",
                "none"
            })
    void anInvalidStartIsRefused(String value) {
        assertThatThrownBy(() -> GroupSetting.normalize(RESET, value)).hasMessageContaining("ISO 8601");
    }

    @ParameterizedTest
    @CsvSource({"latest, 0", "by_duration:PT0S, 5000", "by_duration:PT2S, 3000", "by_duration:P99999999999999D, 1"})
    void aDurationCountsBackFromNow(String value, long startMillis) {
        assertThat(GroupSetting.shareTerms(Map.of(RESET, value), 5_000).rules().startMillis())
                .isEqualTo(startMillis);
    }
}
