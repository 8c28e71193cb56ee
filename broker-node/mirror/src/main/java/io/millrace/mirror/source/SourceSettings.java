package io.millrace.mirror.source;

import io.millrace.broker.metadata.image.TopicSetting;
import java.util.Map;

/**
 * The settings of a topic at the source.
 *
 * @param copied the effective values of those that have an effect here, by Millrace's keys and within its ranges
 * @param skipped those that are set on the topic and are not copied, or only as the nearest valid value, by the source's names
 */
public record SourceSettings(Map<String, String> copied, Map<String, String> skipped) {
    public SourceSettings {
        copied = Map.copyOf(copied);
        skipped = Map.copyOf(skipped);
    }

    /** Whether the topic may have batches that exceed the limit of this cluster. */
    public boolean allowsLargerBatches() {
        String there = skipped.get(TopicSetting.MAX_BATCH_BYTES.kafkaName());
        String here = copied.get(TopicSetting.MAX_BATCH_BYTES.key());
        return there != null && here != null && Long.parseLong(there) > Long.parseLong(here);
    }
}
