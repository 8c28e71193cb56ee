package io.millrace.tiered.restore;

import io.millrace.broker.metadata.image.CleanupConfig;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicRetention;
import io.millrace.broker.metadata.image.TopicSetting;
import io.millrace.objects.format.Manifest;
import io.millrace.replication.state.Retention;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Gives restored topics the retention that they had by the defaults of their source. Pure.
 *
 * @param source null: the restore point is from a release before 0.6, which did not store its defaults
 * @param own the defaults of this cluster
 */
record RestoredRetention(Manifest.@Nullable Defaults source, Retention own) {
    /** Changes no topic. */
    static final RestoredRetention UNCHANGED = new RestoredRetention(null, Retention.FOREVER);

    /** Returns a topic that has each differing default as a setting. */
    Topic applyTo(Topic topic) {
        if (source == null || !CleanupConfig.effective(topic.config()).deletes()) {
            return topic;
        }
        Map<String, String> config = new HashMap<>(topic.config());
        if (source.retentionMillis() != own.millis()) {
            config.putIfAbsent(TopicSetting.RETENTION_MILLIS.key(), TopicRetention.text(source.retentionMillis()));
        }
        if (source.retentionBytes() != own.bytes()) {
            config.putIfAbsent(TopicSetting.RETENTION_BYTES.key(), TopicRetention.text(source.retentionBytes()));
        }
        return config.equals(topic.config()) ? topic : topic.withConfig(config, topic.foreignConfig());
    }

    /** Returns the limits of a topic that come from this cluster's defaults, and that its source may not have had. */
    Retention imposedOn(Topic topic) {
        if (source != null || !CleanupConfig.effective(topic.config()).deletes()) {
            return Retention.FOREVER;
        }
        Map<String, String> config = topic.config();
        return new Retention(
                config.containsKey(TopicSetting.RETENTION_MILLIS.key()) ? Retention.UNLIMITED : own.millis(),
                config.containsKey(TopicSetting.RETENTION_BYTES.key()) ? Retention.UNLIMITED : own.bytes(),
                0,
                0);
    }
}
