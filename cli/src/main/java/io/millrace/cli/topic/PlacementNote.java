package io.millrace.cli.topic;

import io.millrace.client.Placement;
import io.millrace.client.TopicDescription;
import io.millrace.record.KeyHash;
import java.util.Optional;

/** Tells the user if Kafka's producers and Millrace's would write a key to different partitions. Pure. */
final class PlacementNote {
    private PlacementNote() {}

    static Optional<String> of(TopicDescription topic) {
        return topic.placement() != Placement.RANGES || isAsModulo(topic)
                ? Optional.empty()
                : Optional.of("note: Kafka producers and Millrace producers map the keys of this topic to different"
                        + " partitions. If both will write to it, create it with --placement modulo.");
    }

    /** Equal ranges agree with modulo if their number is a power of two. */
    private static boolean isAsModulo(TopicDescription topic) {
        int count = topic.partitions().size();
        return Integer.bitCount(count) == 1
                && topic.partitions().stream()
                        .allMatch(one -> one.keyHigh() - one.keyLow() == KeyHash.COORDINATES / count);
    }
}
