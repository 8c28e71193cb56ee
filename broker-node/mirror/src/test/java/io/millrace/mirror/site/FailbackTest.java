package io.millrace.mirror.site;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.TopicMode;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.PartitionDetails;
import io.millrace.internal.v1.TopicDetails;
import io.millrace.mirror.site.Failback.Verdict;
import io.millrace.mirror.source.SourceTopic;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FailbackTest {
    private static final UUID ID = new UUID(1, 2);
    private static final UUID CLUSTER = new UUID(7, 8);
    private static final int BASE = 1_000_000;
    private static final TopicDetails COPY = TopicDetails.newBuilder()
            .setOriginClusterId(IdBytes.text(CLUSTER))
            .setOriginTopicId(IdBytes.of(ID))
            .build();

    @Test
    void onlyALaterPromotedCopyOfTheTopicSucceedsIt() {
        assertThat(succeeds(COPY, 2 * BASE)).isTrue();
        assertThat(succeeds(COPY, BASE - 1)).as("promoted earlier").isFalse();
        assertThat(succeeds(null, 2 * BASE)).as("Kafka").isFalse();
        for (TopicDetails.Builder other : List.of(
                COPY.toBuilder().setIsMirror(true),
                COPY.toBuilder().setOriginClusterId("north"),
                COPY.toBuilder().setOriginTopicId(IdBytes.of(new UUID(3, 4))))) {
            assertThat(succeeds(other.build(), 2 * BASE)).isFalse();
        }
    }

    @Test
    void theEndsAreFinalWhenAllShardsAreReadOnly() {
        TopicMode requested = TopicMode.WRITABLE.next(null, true);

        assertThat(Failback.precondition(topic(1))).contains("millrace topic alter orders --read-only");
        assertThat(Failback.precondition(topic(1).withMode(requested))).isNotEmpty();
        assertThat(Failback.precondition(topic(1).withMode(requested.applied())))
                .isEmpty();
    }

    @Test
    void oneRecordBeyondThePromotionOffsetIsADivergence() {
        assertThat(compare(List.of(5L, 7L), List.of(5L, 7L))).isEqualTo(new Verdict.Contained());
        assertThat(reason(compare(List.of(5L, 7L), List.of(5L, 8L))))
                .contains("offsets 7-7 of partition 1 are", "consume orders --partition 1 --from offset:7");
    }

    @Test
    void onlyTheSourceMayHaveGainedPartitions() {
        assertThat(compare(List.of(5L, 0L), List.of(5L))).isEqualTo(new Verdict.Contained());
        assertThat(reason(compare(List.of(5L), List.of(5L, 3L)))).contains("0-2 of partition 1");
        assertThat(reason(compare(List.of(5L), List.of(5L, 0L)))).contains("more partitions than the source");
    }

    @Test
    void aPartitionWithoutALeaderPostponesTheDecision() {
        SourceTopic from = source(COPY, 1, 2 * BASE);

        assertThat(Failback.compare(from, List.of(), topic(1), Map.of(0, 5L))).isInstanceOf(Verdict.Undecided.class);
        assertThat(Failback.compare(from, List.of(PartitionDetails.getDefaultInstance()), topic(1), Map.of()))
                .isInstanceOf(Verdict.Undecided.class);
    }

    @Test
    void theAdviceSurvivesManyDivergedPartitions() {
        assertThat(reason(compare(Collections.nCopies(500, 5L), Collections.nCopies(500, 6L))))
                .contains("496 more partitions", "topic delete orders")
                .hasSizeLessThan(1_000);
    }

    private static boolean succeeds(@Nullable TopicDetails details, int epoch) {
        return Failback.isSuccessor(source(details, 1, epoch), topic(1), CLUSTER);
    }

    private static String reason(Verdict verdict) {
        return ((Verdict.Diverged) verdict).reason();
    }

    private static Verdict compare(List<Long> promotedAt, List<Long> ends) {
        return Failback.compare(
                source(COPY, promotedAt.size(), 2 * BASE),
                IntStream.range(0, promotedAt.size())
                        .mapToObj(number -> PartitionDetails.newBuilder()
                                .setPartition(number)
                                .setPromotionOffset(promotedAt.get(number))
                                .build())
                        .toList(),
                topic(ends.size()),
                IntStream.range(0, ends.size()).boxed().collect(Collectors.toMap(number -> number, ends::get)));
    }

    private static SourceTopic source(@Nullable TopicDetails details, int partitions, int epoch) {
        return new SourceTopic(
                "orders", new UUID(5, 6), Collections.nCopies(partitions, new SourceTopic.Leader(1, epoch)), details);
    }

    private static Topic topic(int partitions) {
        return new Topic(
                ID,
                Namespace.DEFAULT,
                "orders",
                Topic.State.LIVE,
                Placement.MODULO,
                1,
                KeyRange.divide(partitions).stream()
                        .map(keys -> new Topic.Partition(keys, List.of(), List.of(new Topic.Link(1, 0, BASE))))
                        .toList(),
                Map.of(),
                Map.of(),
                List.of(),
                Map.of());
    }
}
