package io.millrace.mirror.source;

import java.util.Map;

/**
 * The settings of a topic at the source.
 *
 * @param copied the effective values of those that have an effect here, by Millrace's keys and within its ranges
 * @param skipped those that are set on the topic and are not copied, by the source's names
 */
public record SourceSettings(Map<String, String> copied, Map<String, String> skipped) {
    public SourceSettings {
        copied = Map.copyOf(copied);
        skipped = Map.copyOf(skipped);
    }
}
