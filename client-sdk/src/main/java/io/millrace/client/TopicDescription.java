package io.millrace.client;

import java.util.List;
import java.util.Map;

/**
 * The state of a topic.
 *
 * @param id 32 hexadecimal digits; a recreated topic has a new id
 * @param partitions the partitions, sorted by number
 * @param config the explicitly set configuration
 * @param effectiveConfig the full configuration, including defaults
 */
public record TopicDescription(
        String name,
        String id,
        Placement placement,
        int replication,
        List<PartitionDescription> partitions,
        Map<String, String> config,
        Map<String, String> effectiveConfig) {}
