package io.millrace.mirror.source;

import java.util.Map;

/**
 * The metadata of a source.
 *
 * @param topics by name. A topic that is in neither map does not exist, or the link's user may not describe it
 * @param problems the topics that exist but could not be described, with the reason
 */
public record SourceCluster(String id, Map<String, SourceTopic> topics, Map<String, String> problems) {
    public SourceCluster {
        topics = Map.copyOf(topics);
        problems = Map.copyOf(problems);
    }
}
