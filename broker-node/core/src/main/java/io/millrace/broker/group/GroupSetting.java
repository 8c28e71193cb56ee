package io.millrace.broker.group;

import com.google.common.collect.ImmutableList;
import com.google.common.primitives.Ints;
import io.millrace.broker.metadata.image.ShareRules;
import io.millrace.broker.share.ShareQueues;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The settings of Kafka's groups. Their names are stored, and never change. */
public enum GroupSetting {
    CONSUMER_ASSIGNMENT_INTERVAL_MS(0, 0, 60_000),
    CONSUMER_HEARTBEAT_INTERVAL_MS(3_000, 100, 60_000),
    CONSUMER_SESSION_TIMEOUT_MS(45_000, 1_000, 1_800_000),
    SHARE_ASSIGNMENT_INTERVAL_MS(0, 0, 60_000),
    SHARE_AUTO_OFFSET_RESET("latest", "earliest"),
    SHARE_DELIVERY_COUNT_LIMIT(5, 1, 1_000),
    SHARE_HEARTBEAT_INTERVAL_MS(3_000, 100, 60_000),
    SHARE_ISOLATION_LEVEL("read_committed", "read_uncommitted"),
    SHARE_PARTITION_MAX_RECORD_LOCKS(Integer.MAX_VALUE, 1, Integer.MAX_VALUE),
    SHARE_RECORD_LOCK_DURATION_MS(30_000, 1_000, 3_600_000),
    SHARE_RENEW_ACKNOWLEDGE_ENABLE("true", "false"),
    SHARE_SESSION_TIMEOUT_MS(45_000, 1_000, 1_800_000);

    private static final String BY_DURATION = "by_duration:";
    private static final int MAX_VALUE_LENGTH = 64;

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

    public boolean isBoolean() {
        return choices.contains("true");
    }

    /** Returns the value that applies to a group with these settings. */
    public String in(Map<String, String> settings) {
        return settings.getOrDefault(key, defaultValue);
    }

    public int numberIn(Map<String, String> settings) {
        return Integer.parseInt(in(settings));
    }

    /** Returns what the settings of a share group say about its queues, for one that is created at this time. */
    static ShareQueues.Terms shareTerms(Map<String, String> settings, long nowMillis) {
        String start = SHARE_AUTO_OFFSET_RESET.in(settings);
        long ageMillis = ageMillis(start);
        int locks = SHARE_PARTITION_MAX_RECORD_LOCKS.numberIn(settings);
        return new ShareQueues.Terms(
                start.equals("earliest"),
                SHARE_RECORD_LOCK_DURATION_MS.numberIn(settings),
                SHARE_DELIVERY_COUNT_LIMIT.numberIn(settings),
                new ShareRules(
                        locks == Integer.MAX_VALUE ? 0 : locks,
                        SHARE_ISOLATION_LEVEL.in(settings).equals("read_uncommitted"),
                        ageMillis < 0 ? 0 : Math.max(1, nowMillis - ageMillis),
                        !Boolean.parseBoolean(SHARE_RENEW_ACKNOWLEDGE_ENABLE.in(settings))));
    }

    /** Returns the duration in a value such as {@code by_duration:PT1H}; negative: it has no valid one. */
    private static long ageMillis(String value) {
        try {
            return value.startsWith(BY_DURATION) && value.length() <= MAX_VALUE_LENGTH
                    ? TimeUnit.MILLISECONDS.convert(Duration.parse(value.substring(BY_DURATION.length())))
                    : -1;
        } catch (DateTimeParseException e) {
            return -1;
        }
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
        if (this == SHARE_AUTO_OFFSET_RESET) {
            if (ageMillis(value) < 0) {
                throw invalid(key + " must be latest, earliest, or an ISO 8601 duration such as by_duration:PT1H.");
            }
            return BY_DURATION + value.substring(BY_DURATION.length()).toUpperCase(Locale.ROOT);
        }
        throw invalid(key + " must be " + (isNumber() ? "between " + min + " and " + max : String.join(" or ", choices))
                + ".");
    }

    private static FaultException invalid(String message) {
        return Faults.failed(ErrorCode.INVALID_CONFIG, "", message);
    }
}
