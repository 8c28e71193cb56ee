package io.millrace.mirror.control;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static io.millrace.mirror.control.Links.LINK;
import static io.millrace.mirror.control.Links.ORDERS;
import static io.millrace.mirror.control.Links.SOURCE_ID;
import static io.millrace.mirror.control.Links.WEEK;
import static io.millrace.mirror.control.Links.cluster;
import static io.millrace.mirror.control.Links.source;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.mirror.MirrorChanges.Shape;
import io.millrace.broker.metadata.mirror.MirrorCommands;
import io.millrace.internal.v1.MirrorPartitionState;
import io.millrace.internal.v1.TopicDetails;
import io.millrace.mirror.source.SourceCluster;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceSettings;
import io.millrace.mirror.source.SourceTopic;
import io.millrace.replay.Splits;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class LinkPlanTest {
    private static final List<MirrorPartitionState> HEALTHY =
            List.of(Links.state(10).build());

    private final ClusterImage image = Links.mirroring(ORDERS);
    private final Topic topic = Links.topic(image);

    private @Nullable String failure(SourceCluster source, List<MirrorPartitionState> states) {
        return new LinkPlan(LINK, image, source).failure(topic, states);
    }

    @Test
    void internalTopicsAndMirrorsAreNotCopied() {
        TopicDetails mirror = TopicDetails.newBuilder().setIsMirror(true).build();
        SourceCluster source = cluster(
                ORDERS,
                source("new", null, 1, 0, null),
                source("__x", null, 1, 0, null),
                source("east.orders", null, 1, 0, mirror));

        assertThat(new LinkPlan(LINK, image, source).pending())
                .extracting(SourceTopic::name)
                .containsExactly("new");
    }

    @Test
    void theOldSiteIsWatchedAfterAFailoverUntilItCopiesTheTopic() {
        ClusterImage failedOver = Links.after(image, MirrorCommands.promote(topic, true));
        TopicDetails.Builder oldSite = TopicDetails.newBuilder();

        assertThat(watched(failedOver, oldSite.setReadOnly(true))).containsExactly(Links.PARTITION);
        assertThat(watched(failedOver, oldSite.setIsMirror(true)))
                .as("a diverged mirror")
                .containsExactly(Links.PARTITION);
        assertThat(watched(failedOver, oldSite.setReadOnly(false))).isEmpty();
    }

    @Test
    void afterTwoChangesOfDirectionOnlyTheSiteThatWasPromotedLastWatchesTheOther() {
        ClusterImage writable = Links.after(image, MirrorCommands.promote(topic, true));
        ClusterImage readOnly = Links.after(writable, MirrorCommands.setReadOnly(Links.topic(writable), true));
        TopicDetails copy = TopicDetails.newBuilder()
                .setOriginClusterId(IdBytes.text(Objects.requireNonNull(image.clusterId())))
                .setOriginTopicId(IdBytes.of(Links.ID))
                .build();
        SourceCluster promotedEarlier = cluster(source("orders", SOURCE_ID, 1, 3, copy));
        SourceCluster promotedLater = cluster(source("orders", SOURCE_ID, 1, 2_000_003, copy));

        for (ClusterImage own : List.of(writable, readOnly)) {
            assertThat(new LinkPlan(LINK, own, promotedEarlier).watchedPartitions())
                    .containsExactly(Links.PARTITION);
            assertThat(new LinkPlan(LINK, own, promotedLater).watchedPartitions())
                    .isEmpty();
        }
        assertThat(new LinkPlan(LINK, writable, promotedLater).failbackObstacle(Links.topic(writable)))
                .contains("topic alter orders --read-only");
        assertThat(new LinkPlan(LINK, writable, promotedEarlier).failbackObstacle(Links.topic(writable)))
                .isEmpty();
    }

    private static List<SourcePartition> watched(ClusterImage image, TopicDetails.Builder source) {
        return new LinkPlan(LINK, image, cluster(source("orders", SOURCE_ID, 1, 3, source.build())))
                .watchedPartitions();
    }

    @Test
    void anExistingTopicIsLeftAlone() {
        SourceTopic taken = source("taken", null, 1, 0, null);
        LinkPlan plan = new LinkPlan(
                LINK, changed(TopicChanges.create(image, ClusterImageTest.topic(1, "taken", 1))), cluster(taken));

        assertThat(plan.obstacle(taken)).contains("already exists");
        assertThat(plan.uncopied()).containsExactly(Map.entry("taken", plan.obstacle(taken)));
    }

    @Test
    void theEpochBaseIsRaisedWhenHalfOfItsMarginIsUsedUp() {
        assertThat(topic.partitions().get(0).epochBase()).isEqualTo(1_000_003);

        assertThat(new LinkPlan(LINK, image, cluster())
                        .nextShape(topic, source("orders", SOURCE_ID, 1, 500_003, null), WEEK))
                .isNull();
        assertThat(new LinkPlan(LINK, image, cluster())
                        .nextShape(topic, source("orders", SOURCE_ID, 1, 500_004, null), null))
                .isEqualTo(new Shape(KeyRange.divide(1), Map.of(), 1_500_004, Splits.NONE));
    }

    @Test
    void partitionsAndSettingsFollowExceptThoseOfTheObjectStore() {
        SourceSettings changed =
                new SourceSettings(Map.of("retention.millis", "1000", "local.retention.bytes", "5"), Map.of());

        assertThat(new LinkPlan(LINK, image, cluster())
                        .nextShape(topic, source("orders", SOURCE_ID, 2, 3, null), changed))
                .isEqualTo(new Shape(KeyRange.divide(2), Map.of("retention.millis", "1000"), 1_000_003, Splits.NONE));
    }

    @Test
    void theOwnerOfSchemasIsCopiedOnlyUnderTheSameName() {
        SourceTopic schemas = source("_schemas", null, 1, 0, null);
        SourceSettings settings =
                new SourceSettings(Map.of("schemas.owner", "millrace", "schema.validation", "id"), Map.of());

        assertThat(List.of(new LinkPlan(LINK, image, cluster()), new LinkPlan(link("*", "west."), image, cluster())))
                .map(plan -> plan.initialShape(schemas, settings).config())
                .isEqualTo(List.of(settings.copied(), Map.of("schema.validation", "id")));
    }

    @Test
    void aNewLinkWarnsIfItLeavesTheSchemasBehind() {
        SourceTopic schemas = source("_schemas", null, 1, 0, null);

        assertThat(schemasWarning(link("orders", ""), image, schemas)).contains("omit _schemas");
        assertThat(schemasWarning(link("*", "west."), image, schemas)).contains("prefix");
        assertThat(schemasWarning(LINK, image, schemas)).isEmpty();
        assertThat(schemasWarning(link("orders", ""), image, ORDERS)).isEmpty();
        assertThat(schemasWarning(link("orders", ""), Links.mirroring(schemas), schemas))
                .isEmpty();
    }

    private static String schemasWarning(LinkEntry link, ClusterImage image, SourceTopic atSource) {
        return LinkWarnings.missingSchemas(new LinkPlan(link, image, cluster(atSource)))
                .orElse("");
    }

    private static LinkEntry link(String pattern, String prefix) {
        return new LinkEntry("new", "kafka", "a", LINK.namespace(), List.of(pattern), List.of(), prefix, false);
    }

    @Test
    void aDeletedOrReplacedSourceOrAFailedPartitionStopsTheCopy() {
        assertThat(failure(cluster(ORDERS), HEALTHY)).isEmpty();
        assertThat(failure(cluster(), HEALTHY)).contains("deleted at the source");
        assertThat(failure(cluster(source("orders", new UUID(8, 8), 1, 3, null)), HEALTHY))
                .contains("created again");
        assertThat(failure(
                        cluster(ORDERS),
                        List.of(Links.state(10).setFailure("diverged").build())))
                .isEqualTo("partition 0 diverged");
    }

    @Test
    void missingInformationNeitherStopsNorContinuesACopy() {
        assertThat(failure(new SourceCluster("a", Map.of(), Map.of("orders", "no leader")), HEALTHY))
                .isNull();
        assertThat(failure(cluster(ORDERS), List.of())).isNull();
    }

    @Test
    void aTopicThatReappearsContinuesOnlyIfItHasAnId() {
        for (SourceTopic source : List.of(ORDERS, source("orders", null, 1, 3, null))) {
            ClusterImage mirroring = Links.mirroring(source);
            ClusterImage failed = Links.after(mirroring, MirrorCommands.fail(Links.topic(mirroring), "deleted"));

            assertThat(new LinkPlan(LINK, failed, cluster(source)).failure(Links.topic(failed), HEALTHY))
                    .isEqualTo(source.id() == null ? null : "");
        }
    }
}
