package io.millrace.client;

import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.Mirrors;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of a topic.
 *
 * @param id 32 hexadecimal digits; a recreated topic has a new id
 * @param partitions the partitions, sorted by number
 * @param config the explicitly set configuration
 * @param effectiveConfig the full configuration, including defaults
 * @param replicas the number of replicas of each partition, which is at least {@code replication}
 * @param balance {@code on} if the balancer may move the partitions, otherwise the reason: {@code off}, {@code upgraded}
 *     or {@code atomic-write}
 * @param colocated up to 100 topics that are colocated with this one; set only by {@link Admin#describeTopic}
 * @param readOnly whether {@link Admin#setReadOnly} has made the topic refuse new records
 * @param mirror null unless an existing link mirrors the topic, or has mirrored it
 * @param splits of the partitions that were added, sorted by partition
 * @param keyOrderBroken whether the topic has records from before an addition of partitions that did not keep the order of
 *     keys; set only by {@link Admin#describeTopic}
 */
public record TopicDescription(
        String name,
        String id,
        Placement placement,
        int replication,
        List<PartitionDescription> partitions,
        Map<String, String> config,
        Map<String, String> effectiveConfig,
        int replicas,
        String balance,
        List<String> colocated,
        boolean readOnly,
        @Nullable Mirror mirror,
        List<Split> splits,
        boolean keyOrderBroken) {
    /** An added partition continues keys of its parent. Readers begin it when they have passed this offset of the parent. */
    public record Split(int partition, int parent, long offset) {}

    /**
     * Where a topic is copied from. {@link Mirrors#describe(String, String)} returns the lag.
     *
     * @param problem why the state is FAILED
     */
    public record Mirror(String link, String sourceName, MirrorTopic.State state, String problem) {}
}
