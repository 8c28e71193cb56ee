package io.millrace.mirror.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.mirror.MirrorCommands;
import io.millrace.internal.v1.MirrorPartitionState;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourceCluster;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.replication.state.row.OffsetGaps;
import io.millrace.v1.MirrorTopic;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class LinkReportTest {
    private final ClusterImage image = Links.mirroring(Links.ORDERS);

    /** The controller saw the source's end 25 at the time 2,000. */
    private final LinkView view = LinkView.initial(0)
            .withEnds(SourceEnds.NONE.with(Map.of(Links.PARTITION, new MirrorSource.Bounds(0, 25, 25)), 2_000, 0));

    private LinkReport report(MirrorPartitionState.Builder state) {
        return new LinkReport(Links.LINK, view, Links.states(state), 5_000);
    }

    @Test
    void theLagCountsToTheNewestKnownEnd() {
        MirrorPartitionState.Builder state = Links.state(10).setSourceEnd(20).setCaughtUpMillis(800);

        assertThat(report(state.setSourceSeenMillis(1_000))
                        .topic(Links.topic(image))
                        .getLag())
                .isEqualTo(15);
        MirrorTopic newer =
                report(state.setSourceEnd(40).setSourceSeenMillis(3_000)).topic(Links.topic(image));
        assertThat(newer.getLag()).isEqualTo(30);
        assertThat(newer.getBehindMillis()).isEqualTo(4_200);
    }

    @Test
    void theLagOmitsAGapOfTheSourceButNoRecordOfAFirstCopy() {
        MirrorPartitionState.Builder state =
                Links.state(10).setSourceEnd(OffsetGaps.SIZE + 40L).setSourceSeenMillis(3_000);
        Topic topic = Links.topic(image);

        assertThat(report(state.setCaughtUpMillis(800)).topic(topic).getLag()).isEqualTo(30);
        assertThat(report(state.setCaughtUpMillis(0)).topic(topic).getLag()).isEqualTo(OffsetGaps.SIZE + 30L);
    }

    @Test
    void aFailoverWarnsOfTopicsThatAreNotMirroredOrNotKnown() {
        assertThat(report(Links.state(1)).failoverWarnings(image))
                .singleElement()
                .asString()
                .contains("cannot be listed", "has not responded");

        SourceCluster source = Links.cluster(Links.ORDERS, Links.source("bills", null, 1, 0, null));
        LinkView seen = view.withTopics(source, Map.of("bills", "too many partitions"), Map.of());
        assertThat(new LinkReport(Links.LINK, seen, Map.of(), 0).failoverWarnings(image))
                .containsExactly(
                        "topic bills of the source is not mirrored, so its records are missing here: too many partitions");
    }

    @Test
    void aPartitionWithoutALeaderMakesTheLagUnknown() {
        MirrorTopic topic = new LinkReport(Links.LINK, view, Map.of(), 5_000).topic(Links.topic(image));

        assertThat(topic.hasLag()).isFalse();
        assertThat(topic.getProblem()).startsWith("partition 0 has no leader");
    }

    @Test
    void aProblemOfSeveralPartitionsIsShownOnce() {
        Topic wide = Links.topic(Links.mirroring(Links.source("orders", Links.SOURCE_ID, 3, 3, null)));
        SortedMap<Integer, MirrorPartitionState> states = new TreeMap<>();
        states.put(0, Links.state(1).setProblem("No response.").build());
        states.put(1, Links.state(1).setProblem("No response.").build());
        states.put(2, Links.state(1).setProblem("No leader.").build());

        assertThat(new LinkReport(Links.LINK, view, Map.of(Links.ID, states), 5_000)
                        .topic(wide)
                        .getProblem())
                .isEqualTo("partition 0 is not being copied: No response; partition 2 is not being copied: No leader;"
                        + " and 1 more partition(s)");
    }

    @Test
    void recordsBeyondThePromotionOffsetAreReported() {
        Topic promoted = Links.topic(Links.after(image, MirrorCommands.promote(Links.topic(image), false)));
        LinkReport late = report(Links.state(99).setPromotionOffset(20));

        assertThat(late.topic(promoted).getProblem()).contains("offsets 20-24", "late writes");
        assertThat(late.lateOffsets(promoted)).isEqualTo(5);
        assertThat(report(Links.state(99).setPromotionOffset(25))
                        .topic(promoted)
                        .getProblem())
                .isEmpty();
    }

    @Test
    void aSilentSourceIsAProblemBeforeARequestFails() {
        Topic topic = Links.topic(image);
        var states = Links.states(Links.state(10).setSourceEnd(20).setSourceSeenMillis(1_000));

        assertThat(new LinkReport(Links.LINK, view, states, 17_000).topic(topic).getProblem())
                .isEmpty();
        assertThat(new LinkReport(Links.LINK, view, states, 17_001).topic(topic).getProblem())
                .isEqualTo("partition 0 has had no response from the source for more than 15 seconds");
        assertThat(new LinkReport(Links.LINK.withPaused(true), view, states, 17_001)
                        .topic(topic)
                        .getProblem())
                .isEmpty();
    }

    @Test
    void recordsInPartitionsThatTheSourceAddsAfterAPromotionAreReported() {
        ClusterImage after = Links.after(image, MirrorCommands.promote(Links.topic(image), false));
        SourceCluster grown = Links.cluster(Links.source("orders", Links.SOURCE_ID, 3, 3, null));
        SourcePartition empty = new SourcePartition("orders", 1);
        SourcePartition written = new SourcePartition("orders", 2);
        assertThat(new LinkPlan(Links.LINK, after, grown).watchedPartitions())
                .containsExactly(Links.PARTITION, empty, written);

        var bounds = Map.of(empty, new MirrorSource.Bounds(0, 0, 0), written, new MirrorSource.Bounds(0, 4, 4));
        LinkView seen =
                view.withTopics(grown, Map.of(), Map.of()).withEnds(view.ends().with(bounds, 2_000, 0));
        LinkReport report =
                new LinkReport(Links.LINK, seen, Links.states(Links.state(25).setPromotionOffset(25)), 5_000);

        assertThat(report.topic(Links.topic(after)).getProblem())
                .isEqualTo("partition 2 exists only at the source, so its offsets 0-3 are missing here (late writes)");
        assertThat(report.lateOffsets(Links.topic(after))).isEqualTo(4);
        assertThat(report.topic(Links.topic(image)).getProblem()).isEmpty();
    }
}
