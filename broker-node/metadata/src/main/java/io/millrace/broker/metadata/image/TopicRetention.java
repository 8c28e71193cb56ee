package io.millrace.broker.metadata.image;

import io.millrace.replication.state.Retention;
import java.time.Duration;
import java.util.Map;

/** The settings of a topic for the retention of its records. Pure. */
public final class TopicRetention {
    private TopicRetention() {}

    /**
     * Returns the retention of topics without settings.
     *
     * @param time zero: unlimited
     * @param bytes 0: unlimited
     */
    public static Retention defaults(Duration time, long bytes) {
        return new Retention(
                time.isZero() ? Retention.UNLIMITED : time.toMillis(), bytes == 0 ? Retention.UNLIMITED : bytes, 0, 0);
    }

    /** Returns the effective retention. It has no limit unless the cleanup policy deletes. */
    static Retention effective(Map<String, String> set, Retention defaults) {
        if (!CleanupConfig.effective(set).deletes()) {
            return Retention.FOREVER;
        }
        return new Retention(
                limit(TopicSetting.RETENTION_MILLIS, set, defaults.millis()),
                limit(TopicSetting.RETENTION_BYTES, set, defaults.bytes()),
                limit(TopicSetting.UNCONSUMED_MILLIS, set, defaults.unconsumedMillis()),
                limit(TopicSetting.UNCONSUMED_BYTES, set, defaults.unconsumedBytes()));
    }

    static long limit(TopicSetting setting, Map<String, String> set, long standard) {
        String text = set.get(setting.key());
        return text == null
                ? standard
                : text.equals(TopicSetting.UNLIMITED) ? Retention.UNLIMITED : Long.parseLong(text);
    }

    static String text(long limit) {
        return limit == Retention.UNLIMITED ? TopicSetting.UNLIMITED : Long.toString(limit);
    }
}
