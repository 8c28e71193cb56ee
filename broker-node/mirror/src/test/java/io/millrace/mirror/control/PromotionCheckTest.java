package io.millrace.mirror.control;

import static io.millrace.mirror.control.Links.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.internal.v1.MirrorPartitionState;
import io.millrace.internal.v1.TopicDetails;
import io.millrace.mirror.source.Answers;
import io.millrace.mirror.source.EpochEnd;
import io.millrace.mirror.source.MirrorSource.Bounds;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceSettings;
import io.millrace.mirror.source.SourceTopic;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Each test changes one fact about a mirror that could be promoted. */
final class PromotionCheckTest {
    private final ClusterImage image = Links.mirroring(Links.ORDERS);
    private final MirrorPartitionState.Builder state = Links.state(10);
    private SourceTopic source = Links.ORDERS;
    private Answers<SourcePartition, Bounds> bounds = answer(PARTITION, new Bounds(0, 10, 10));
    private Answers<SourcePartition, EpochEnd> epochEnds = answer(PARTITION, new EpochEnd(3, 10));

    private static <K, V> Answers<K, V> answer(K key, V value) {
        return new Answers<>(Map.of(key, value), Map.of());
    }

    private String blocker() {
        LinkPlan plan = new LinkPlan(Links.LINK, image, Links.cluster(source));
        return new PromotionCheck(plan, Links.states(state), bounds, epochEnds).blocker(Links.topic(image));
    }

    @Test
    void aCompleteCopyPasses() {
        assertThat(blocker()).isEmpty();
    }

    @Test
    void lagBlocks() {
        state.setLogEnd(7);
        assertThat(blocker()).startsWith("partition 0 is 3 offset(s) behind");
    }

    @Test
    void anOpenTransactionBlocks() {
        bounds = answer(PARTITION, new Bounds(0, 10, 12));
        assertThat(blocker()).contains("open transaction at the source, from offset 10");
    }

    @Test
    void aShorterSourceBlocks() {
        bounds = answer(PARTITION, new Bounds(0, 8, 8));
        assertThat(blocker()).contains("offsets 8-9 are only here");
    }

    @Test
    void otherRecordsAtEqualOffsetsBlock() {
        epochEnds = answer(PARTITION, new EpochEnd(3, 6));
        assertThat(blocker()).contains("offsets 6-9 are only here");
    }

    @Test
    void aPartitionThatWasAddedAtTheSourceBlocks() {
        source = Links.source("orders", Links.SOURCE_ID, 2, 3, null);
        assertThat(blocker()).contains("partitions");
    }

    @Test
    void aPendingSweepBlocks() {
        state.setNeedsSweep(true);
        assertThat(blocker()).contains("still being compared");
    }

    @Test
    void anErasureOfTheSourceBlocksUntilItIsRepeated() {
        source = Links.source(
                "orders",
                Links.SOURCE_ID,
                1,
                3,
                TopicDetails.newBuilder().setReadOnly(true).setErasures(2).build());
        assertThat(blocker()).contains("has not repeated the erasures");
        state.setErasures(2);
        assertThat(blocker()).isEmpty();
    }

    @Test
    void aWritableMillraceSourceBlocks() {
        source = Links.source("orders", Links.SOURCE_ID, 1, 3, TopicDetails.getDefaultInstance());
        assertThat(blocker()).endsWith("millrace topic alter orders --read-only");
    }

    @Test
    void whatTheSourceDoesNotAnswerBlocks() {
        epochEnds = new Answers<>(Map.of(), Map.of(PARTITION, "no leader"));
        assertThat(blocker()).endsWith("no leader");
        bounds = new Answers<>(Map.of(), Map.of(PARTITION, "timed out"));
        assertThat(blocker()).endsWith("timed out");
    }

    @Test
    void aSourceIsQuietOnlyBetweenTwoResponsesWithEqualEnds() {
        SourceEnds first = SourceEnds.NONE.with(bounds.values(), 0, 100);
        SourceEnds second = first.with(bounds.values(), 0, 160);

        assertThat(List.of(
                        first,
                        second,
                        second.with(Map.of(), 0, 900),
                        second.with(Map.of(PARTITION, new Bounds(0, 11, 11)), 0, 900)))
                .extracting(ends -> ends.quietNanos(List.of(PARTITION)))
                .containsExactly(0L, 60L, 60L, 0L);
    }

    @Test
    void aPausedLinkBlocksATopicWhoseSettingsHaveChanged() {
        var mirroring = Links.mirroring(Links.ORDERS);
        LinkPlan paused = new LinkPlan(Links.LINK.withPaused(true), mirroring, Links.cluster(Links.ORDERS));
        SourceSettings day = new SourceSettings(Map.of("retention.millis", "86400000"), Map.of());

        assertThat(paused.settingsBlocker(Links.topic(mirroring), day)).contains("settings", "Resume the link");
        assertThat(paused.settingsBlocker(Links.topic(mirroring), Links.WEEK)).isEmpty();
    }
}
