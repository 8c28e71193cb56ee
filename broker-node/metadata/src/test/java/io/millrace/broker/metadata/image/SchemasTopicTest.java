package io.millrace.broker.metadata.image;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static io.millrace.broker.metadata.image.ClusterImageTest.formed;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.link.Mirror;
import io.millrace.broker.metadata.scale.ReassignmentChanges;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.RestoreRow;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class SchemasTopicTest {
    private static final UUID ID = new UUID(3, 3);

    private final ClusterImage image =
            changed(TopicChanges.ready(changed(create(SchemasTopic.NAME, 1, SchemasTopic.SETTINGS)), ID));
    private final Topic topic = requireNonNull(image.topic(ID));

    private static Outcome create(String name, int partitions, Map<String, String> config) {
        return TopicChanges.create(
                formed(1),
                new ClusterImage.NewTopic(
                        ID,
                        Namespace.DEFAULT,
                        name,
                        partitions,
                        1,
                        Placement.RANGES,
                        config,
                        Map.of(),
                        List.of(),
                        null));
    }

    private static void assertRefused(Outcome outcome, String reason) {
        assertThat(outcome)
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.fault().message()).contains(reason));
    }

    @Test
    void theOwnerRequiresTheNameOnePartitionAndCompaction() {
        assertRefused(create("orders", 1, SchemasTopic.SETTINGS), "only to the topic _schemas");
        assertRefused(create(SchemasTopic.NAME, 2, SchemasTopic.SETTINGS), "one partition");
        assertRefused(create(SchemasTopic.NAME, 1, Map.of("schemas.owner", "millrace")), "cleanup.policy=compact");
        assertRefused(
                TopicChanges.alter(
                        changed(create(SchemasTopic.NAME, 2, Map.of())),
                        ID,
                        new TopicChanges.Settings(SchemasTopic.SETTINGS, Set.of(), Map.of(), Set.of())),
                "one partition");
    }

    @Test
    void theMetadataDeletesAMirrorButNotAnOwnedTopic() {
        Mirror mirror = new Mirror("old", new Mirror.Origin("a", null, SchemasTopic.NAME), Mirror.State.FAILED, "");

        assertRefused(TopicChanges.delete(image, ID), "schemas.owner=none");
        assertThat(TopicChanges.delete(
                        image.withTopic(topic.withMode(topic.mode().next(mirror, false))), ID))
                .isInstanceOf(Outcome.Changed.class);
    }

    @Test
    void idsAreSkippedAfterARecoveryButNotAfterAMove() {
        assertThat(SchemasTopic.mayHaveLostIds(image, topic, 5, 5 + RecoveryChanges.TERM_GAP))
                .isTrue();
        assertThat(SchemasTopic.mayHaveLostIds(image, topic, 5, 50 + ReassignmentChanges.EPOCH_GAP))
                .isFalse();
    }

    @Test
    void theIdsOfAnotherRegistryAreSkippedAfterAFailoverOrARestore() {
        RestoreRow done =
                RestoreRow.newBuilder().setState(RestoreRow.State.DONE).build();
        ClusterImage restored =
                image.next().backups(image.backups().withRestore(done)).build();
        Topic failedOver = topic.withMode(topic.mode().asFailover(true));
        Topic.Partition first = topic.partitions().get(0);
        Topic promoted = topic.withPartitions(List.of(
                new Topic.Partition(first.keys(), List.of(), List.of(new Topic.Link(first.shard(), 0, 1_000_000)))));

        assertThat(SchemasTopic.mayHaveLostIds(image, promoted, SchemasTopic.NO_EPOCH, 1_000_001))
                .isFalse();
        assertThat(SchemasTopic.mayHaveLostIds(image, failedOver, SchemasTopic.NO_EPOCH, 1))
                .isTrue();
        assertThat(SchemasTopic.mayHaveLostIds(restored, topic, SchemasTopic.NO_EPOCH, 1))
                .isTrue();
    }

    @Test
    void aFirstRegistrationMayBeLostInARecoveryOrInAFailoverWithoutTheTopic() {
        ClusterImage recovered = RecoveryChanges.continued(image, List.of(), 1);
        Topic other = new Topic(
                new UUID(4, 4),
                Namespace.DEFAULT,
                "orders",
                Topic.State.LIVE,
                Placement.RANGES,
                1,
                topic.partitions(),
                Map.of(),
                Map.of(),
                List.of(),
                Map.of());
        ClusterImage failedOver = image.withTopic(other.withMode(other.mode().asFailover(true)));

        assertThat(SchemasTopic.mayHaveLostIds(image.withTopic(other), topic, SchemasTopic.NO_EPOCH, 1))
                .isFalse();
        assertThat(SchemasTopic.mayHaveLostIds(image, topic, SchemasTopic.NO_EPOCH, 1 + RecoveryChanges.TERM_GAP))
                .isTrue();
        assertThat(SchemasTopic.mayHaveLostIds(recovered, topic, SchemasTopic.NO_EPOCH, 1))
                .isTrue();
        assertThat(SchemasTopic.mayHaveLostIds(failedOver, topic, SchemasTopic.NO_EPOCH, 1))
                .isTrue();
    }
}
