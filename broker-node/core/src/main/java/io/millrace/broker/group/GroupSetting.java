package io.millrace.broker.group;

import com.google.common.collect.ImmutableList;
import com.google.common.primitives.Ints;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The settings of Kafka's groups. Their names are stored, and never change. */
public enum GroupSetting {
    CONSUMER_HEARTBEAT_INTERVAL_MS(3_000, 100, 60_000),
    CONSUMER_SESSION_TIMEOUT_MS(45_000, 1_000, 1_800_000),
    SHARE_AUTO_OFFSET_RESET("latest", "earliest"),
    SHARE_DELIVERY_COUNT_LIMIT(5, 1, 1_000),
    SHARE_HEARTBEAT_INTERVAL_MS(3_000, 100, 60_000),
    SHARE_ISOLATION_LEVEL("read_committed"),
    SHARE_RECORD_LOCK_DURATION_MS(30_000, 1_000, 3_600_000),
    SHARE_SESSION_TIMEOUT_MS(45_000, 1_000, 1_800_000);

    private final String key = name().toLowerCase(Locale.ROOT).replace('_', '.');
    private final String defaultValue;
    private final ImmutableList<String> choices;
    private final int min;
    private final int max;

    GroupSetting(int defaultValue, int min, int max) {
        this.defaultValue = Integer.toString(defaultValue);
        this.choices = ImmutableList.of();
        this.min = min;
        this.max = max;
    }

    /** @param choices the first is the default */
    GroupSetting(String... choices) {
        this.defaultValue = choices[0];
        this.choices = ImmutableList.copyOf(choices);
        this.min = 0;
        this.max = 0;
    }

    public String key() {
        return key;
    }

    public boolean isNumber() {
        return choices.isEmpty();
    }

    /** Returns the value that applies to a group with these settings. */
    public String in(Map<String, String> settings) {
        return settings.getOrDefault(key, defaultValue);
    }

    public int numberIn(Map<String, String> settings) {
        return Integer.parseInt(in(settings));
    }

    /** Returns the stored form of a value, which is empty for null. Faults: INVALID_CONFIG. */
    public static String normalize(String key, @Nullable String value) {
        GroupSetting setting = Stream.of(values())
                .filter(one -> one.key.equals(key))
                .findAny()
                .orElseThrow(() -> invalid("Unknown group config " + key + ". The supported ones are "
                        + Stream.of(values()).map(GroupSetting::key).collect(Collectors.joining(", ")) + "."));
        return value == null ? "" : setting.parse(value.strip().toLowerCase(Locale.ROOT));
    }

    private String parse(String value) {
        Integer number = Ints.tryParse(value);
        if (isNumber() && number != null && number >= min && number <= max) {
            return number.toString();
        }
        if (choices.contains(value)) {
            return value;
        }
        throw invalid(key + " must be " + (isNumber() ? "between " + min + " and " + max : String.join(" or ", choices))
                + ".");
    }

    private static FaultException invalid(String message) {
        return Faults.failed(ErrorCode.INVALID_CONFIG, "", message);
    }
}
