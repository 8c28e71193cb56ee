package io.millrace.mirror.site;

import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.internal.v1.PartitionDetails;
import io.millrace.internal.v1.TopicDetails;
import io.millrace.mirror.source.SourceTopic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a topic can continue as the mirror of its own promoted copy, without being copied again. That is so if
 * it is read-only and ends where the copy was promoted. No transaction can then have open records, because a link copies
 * only below the last stable offset. Pure.
 */
public final class Failback {
    /** Keeps a message below the length that is stored. */
    private static final int MAX_NAMED_PARTITIONS = 4;

    private Failback() {}

    /** The result of a comparison. */
    public sealed interface Verdict {
        /** The source has all records of the topic. */
        record Contained() implements Verdict {}

        /** The topic has records that the source lacks. */
        record Diverged(String reason) implements Verdict {}

        /** The comparison has to be repeated. */
        record Undecided(String reason) implements Verdict {}
    }

    /**
     * Whether the source's topic was copied from this one, and promoted later than this one was. After a change of
     * direction each names the other as its origin, and the higher leader epoch shows which was written last.
     */
    public static boolean isSuccessor(SourceTopic from, Topic topic, @Nullable UUID ownCluster) {
        TopicDetails details = from.details();
        int ownBase = topic.partitions().stream()
                .mapToInt(Topic.Partition::epochBase)
                .max()
                .orElse(0);
        return details != null
                && ownCluster != null
                && !details.getIsMirror()
                && details.getOriginClusterId().equals(IdBytes.text(ownCluster))
                && details.getOriginTopicId().equals(IdBytes.of(topic.id()))
                && from.leaders().stream().anyMatch(leader -> leader.epoch() > ownBase);
    }

    /** Returns what has to happen before the log ends can be compared; empty: they are final. */
    public static String precondition(Topic topic) {
        if (!topic.mode().readOnly()) {
            return "the source has a promoted copy of this topic. To fail back, stop the topic's clients here, and run:"
                    + " millrace topic alter " + topic.name() + " --read-only";
        }
        return topic.isPending() ? "the topic is becoming read-only" : "";
    }

    /**
     * @param from a {@link #isSuccessor successor} of the topic
     * @param partitions those of the source that have a leader
     * @param logEnds of all the topic's partitions, read after the {@link #precondition} was met
     */
    public static Verdict compare(
            SourceTopic from, List<PartitionDetails> partitions, Topic topic, Map<Integer, Long> logEnds) {
        Map<Integer, Long> promotedAt = new HashMap<>();
        partitions.forEach(partition -> promotedAt.put(partition.getPartition(), partition.getPromotionOffset()));
        List<Tail> tails = new ArrayList<>();
        for (int number = 0; number < topic.partitions().size(); number++) {
            Long shared = number < from.partitions() ? promotedAt.get(number) : Long.valueOf(0);
            Long end = logEnds.get(number);
            if (shared == null || end == null) {
                return new Verdict.Undecided("partition " + number + " has no leader, here or at the source");
            }
            if (end > shared) {
                tails.add(new Tail(number, shared, end - 1));
            }
        }
        if (!tails.isEmpty()) {
            return new Verdict.Diverged(describe(topic.name(), tails));
        }
        return topic.partitions().size() > from.partitions()
                ? new Verdict.Diverged("the topic has more partitions than the source, which has all its records. "
                        + deletion(topic.name()))
                : new Verdict.Contained();
    }

    /** Offsets that were written here, and not copied before the promotion. */
    private record Tail(int partition, long first, long last) {}

    private static String describe(String topic, List<Tail> tails) {
        String ranges = tails.stream()
                .limit(MAX_NAMED_PARTITIONS)
                .map(tail -> tail.first() + "-" + tail.last() + " of partition " + tail.partition())
                .collect(Collectors.joining(", "));
        String more = tails.size() > MAX_NAMED_PARTITIONS
                ? ", and those from the promotion offset on in " + (tails.size() - MAX_NAMED_PARTITIONS)
                        + " more partitions,"
                : "";
        Tail first = tails.get(0);
        return "the topic has diverged: offsets " + ranges + more
                + " are only here. Save each range as in 'millrace consume "
                + topic + " --partition " + first.partition() + " --from offset:" + first.first() + " --format json'. "
                + deletion(topic);
    }

    private static String deletion(String topic) {
        return "After 'millrace topic delete " + topic + "', the link copies it again";
    }
}
