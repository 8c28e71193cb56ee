package io.millrace.mirror.source;

import io.millrace.internal.v1.TopicDetails;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A topic at the source.
 *
 * @param id null: the source has no topic ids, as Kafka before 2.8
 * @param leaders of its partitions, by number
 * @param details what a Millrace source adds for links; null: the source is Kafka
 */
public record SourceTopic(
        String name,
        @Nullable UUID id,
        List<Leader> leaders,
        @Nullable TopicDetails details) {
    public SourceTopic {
        leaders = List.copyOf(leaders);
    }

    /**
     * @param broker -1: the partition has no leader
     * @param epoch -1: unknown
     */
    public record Leader(int broker, int epoch) {}

    public int partitions() {
        return leaders.size();
    }
}
