package io.millrace.broker.metadata.scale;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.BrokerTransitions;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.layout.Balance;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.layout.Reassignment.Reason;
import io.millrace.broker.metadata.layout.Reassignment.Request;
import io.millrace.broker.metadata.replica.ImageParts;
import io.millrace.broker.metadata.replica.MetadataRows;
import io.millrace.broker.name.Namespace;
import io.millrace.replication.state.PartitionId;
import io.millrace.storage.Family;
import io.millrace.storage.index.MemoryRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Every change in these tests is also stored as rows and streamed, and must come back equal. */
final class LayoutChangesTest {
    private static final Outcome UNCHANGED = new Outcome.Unchanged();

    private final MemoryRows rows = new MemoryRows();
    private final ImageParts stream = new ImageParts();
    private ClusterImage image = ClusterImage.EMPTY;
    private int topics;

    @BeforeEach
    void form() {
        apply(BrokerTransitions.register(ClusterImageTest.formed(3), broker(1)));
        apply(image.raiseFormats(3));
    }

    private static BrokerEntry broker(int id) {
        return BrokerEntry.of(id, 70 + id, "", "localhost", 1, null);
    }

    private void apply(Outcome outcome) {
        ClusterImage next = changed(outcome);
        MetadataRows.write(rows, image, next);
        assertThat(MetadataRows.read(rows)).isEqualTo(next);
        assertThat(ImageParts.split(next, image).stream().map(stream::add).toList())
                .last()
                .isEqualTo(next);
        image = next;
    }

    private static void assertRefused(Outcome outcome, String message) {
        assertThat(outcome)
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.fault().message()).contains(message));
    }

    private UUID create(int partitions, @Nullable UUID beside) {
        UUID id = new UUID(2, ++topics);
        apply(TopicChanges.create(
                image,
                new ClusterImage.NewTopic(
                        id,
                        Namespace.DEFAULT,
                        "t" + topics,
                        partitions,
                        1,
                        Placement.RANGES,
                        Map.of(),
                        Map.of(),
                        List.of(),
                        beside)));
        apply(TopicChanges.ready(image, id));
        return id;
    }

    private void grow(UUID id, int count) {
        apply(TopicChanges.addPartitions(image, id, count, Map.of()));
        apply(TopicChanges.ready(image, id));
    }

    private void delete(UUID id) {
        apply(TopicChanges.delete(image, id));
        apply(TopicChanges.gone(image, id));
    }

    private Topic topic(UUID id) {
        return Objects.requireNonNull(image.topic(id));
    }

    private List<PartitionId> group(UUID topic, int number) {
        return Colocation.wholeGroups(image, List.of(new PartitionId(topic, number)));
    }

    private Request request(UUID topic, int number, int target) {
        return new Request(
                topic(topic).partitions().get(number).shard(), target, group(topic, number), List.of(), Reason.LOAD);
    }

    private long begin(Request request) {
        apply(ReassignmentChanges.begin(image, request));
        return image.version();
    }

    private void end(long id) {
        Reassignment decided = Objects.requireNonNull(image.layout().reassignment(id));
        apply(ReassignmentChanges.confirm(image, id, decided.source()));
        assertThat(ReassignmentChanges.confirm(image, id, decided.source())).isEqualTo(UNCHANGED);
        apply(ReassignmentChanges.confirm(image, id, decided.target()));
        assertThat(image.layout().reassignments()).isEmpty();
    }

    @Test
    void aCommitMovesPartitionsAndSlotsAndExcludesACancellation() {
        UUID orders = create(3, null);
        Request request = new Request(1, 2, group(orders, 0), List.of(5), Reason.MANUAL);
        long id = begin(request);
        assertThat(ReassignmentChanges.begin(image, request)).isEqualTo(UNCHANGED);
        assertRefused(ReassignmentChanges.begin(image, request(orders, 2, 2)), "another reassignment");
        assertRefused(ReassignmentChanges.confirm(image, id, 1), "still open");

        apply(ReassignmentChanges.commit(image, id, 7));

        assertThat(ReassignmentChanges.commit(image, id, 7)).isEqualTo(UNCHANGED);
        assertThat(ReassignmentChanges.cancel(image, id, "Too late.")).isEqualTo(UNCHANGED);
        assertThat(topic(orders).partitions().get(0).chain()).containsExactly(new Topic.Link(2, 0, 32_775));
        assertThat(topic(orders).formerShards()).containsOnly(1, 2);
        assertThat(image.slots().subList(4, 7)).containsExactly(1, 2, 1);
        assertThat(image.layout().epochFloor()).isEqualTo(32_775);
        assertThat(image.layout().arrivals()).isEqualTo(Map.of(2, image.version()));
        end(id);
    }

    @Test
    void changesOfColocationAndBalancingCancel() {
        UUID orders = create(3, null);
        UUID other = create(3, null);
        List<Runnable> changes = List.of(
                () -> create(3, orders),
                () -> grow(orders, 6),
                () -> apply(Colocation.declare(image, other, orders)),
                () -> {
                    apply(BalanceChanges.setBalancing(image, false));
                    apply(BalanceChanges.setBalancing(image, true));
                },
                () -> apply(BalanceChanges.setBalance(image, List.of(other), Balance.ATOMIC_WRITE)));
        for (Runnable change : changes) {
            long id = begin(request(orders, 0, 2));
            change.run();
            assertRefused(ReassignmentChanges.commit(image, id, 1), "cancelled");
            end(id);
        }
        assertThat(image.layout().cancellations()).hasSameSizeAs(changes);
        assertThat(topic(orders).partitions().get(0).shard()).isEqualTo(1);
        assertRefused(ReassignmentChanges.begin(image, request(orders, 0, 2)), "excluded from balancing");
    }

    @Test
    void refusesWhatTheSourceDoesNotHaveWhole() {
        UUID orders = create(3, null);
        create(3, orders);
        PartitionId first = new PartitionId(orders, 0);
        Map<List<PartitionId>, String> refusals = Map.of(
                List.of(first),
                "colocation groups",
                List.of(first, first),
                "colocation groups",
                group(orders, 1),
                "not in shard 1",
                List.of(new PartitionId(orders, 3)),
                "not in shard 1",
                List.of(),
                "nothing");
        refusals.forEach((partitions, message) -> assertRefused(
                ReassignmentChanges.begin(image, new Request(1, 2, partitions, List.of(), Reason.MANUAL)), message));
        assertRefused(
                ReassignmentChanges.begin(image, new Request(2, 1, List.of(), List.of(0), Reason.SLOTS)), "Slot 0");
        assertRefused(ReassignmentChanges.begin(image, request(orders, 0, 0)), "not an active data shard");
    }

    @Test
    void aCommitSkipsADeletedTopic() {
        UUID orders = create(1, null);
        UUID totals = create(1, orders);
        long id = begin(request(orders, 0, 2));
        delete(orders);
        apply(ReassignmentChanges.commit(image, id, 1));
        assertThat(topic(totals).shards()).containsOnly(2);
    }

    @Test
    void colocationSurvivesAddedPartitionsAndTheDeletionOfTheFirstTopic() {
        UUID first = create(2, null);
        UUID second = create(2, first);
        UUID third = create(2, second);
        delete(first);
        grow(third, 4);
        grow(second, 4);
        assertThat(topic(third).partitions()).isEqualTo(topic(second).partitions());
        assertThat(group(second, 1))
                .containsOnly(
                        new PartitionId(second, 1),
                        new PartitionId(second, 3),
                        new PartitionId(third, 1),
                        new PartitionId(third, 3));

        delete(second);
        grow(third, 5);
        assertThat(group(third, 4)).hasSize(1);
    }

    @Test
    void colocatesExistingTopicsOnlyInTheSameShards() {
        UUID first = create(1, null);
        UUID second = create(1, null);
        UUID third = create(1, second);
        assertRefused(Colocation.declare(image, second, first), "millrace topic move t2 -p 0 --to-shard 1");
        long id = begin(request(second, 0, 1));
        apply(ReassignmentChanges.commit(image, id, 1));

        apply(Colocation.declare(image, second, first));

        assertThat(group(third, 0)).hasSize(3);
        assertThat(Colocation.declare(image, first, third)).isEqualTo(UNCHANGED);
    }

    @Test
    void topicsOfEarlierFormatsAreExcludedExceptThoseOfQueues() {
        ClusterImage old = changed(TopicChanges.create(ClusterImageTest.formed(1), ClusterImageTest.topic(1, "a", 1)));
        old = changed(TopicChanges.create(old, ClusterImageTest.topic(2, "b", 1).forQueue()));
        assertThat(changed(old.raiseFormats(3)).topicsByName(Namespace.DEFAULT))
                .extracting(Topic::balance)
                .containsExactly(Balance.UPGRADED, Balance.ON);
    }

    @Test
    void onlyActiveShardsGetPartitionsAndIdsAreNotReused() {
        apply(ShardChanges.add(image, 4, List.of(1)));
        apply(ShardChanges.retire(image, 3));
        assertThat(topic(create(8, null)).shards()).containsOnly(1, 2);
        assertRefused(ShardChanges.remove(image, 3), "still has");
        apply(ShardChanges.activate(image, 4));
        assertRefused(ShardChanges.remove(image, 4), "is active");
        apply(ShardChanges.retire(image, 4));
        apply(ShardChanges.remove(image, 4));

        assertThat(ShardChanges.wasRemoved(image, 4)).isTrue();
        assertThat(ShardChanges.add(image, 4, List.of(1))).isEqualTo(UNCHANGED);
        assertRefused(ShardChanges.add(image, 5, List.of(1, 9)), "active brokers");
        apply(ShardChanges.retire(image, 2));
        assertRefused(ShardChanges.retire(image, 1), "last active");
    }

    @Test
    void readmitsARemovedBroker() {
        apply(BrokerTransitions.register(image, broker(2)));
        apply(BrokerTransitions.register(image, broker(3)));
        apply(BrokerTransitions.setState(image, 2, BrokerEntry.State.DRAINING));
        apply(BrokerTransitions.setState(image, 2, BrokerEntry.State.REMOVED));
        assertRefused(BrokerTransitions.register(image, broker(2)), "millrace cluster add 2");
        assertRefused(ShardChanges.setReplication(image, 3), "which is 2");

        apply(BrokerTransitions.setState(image, 2, BrokerEntry.State.ACTIVE));

        assertThat(BrokerTransitions.register(image, broker(2))).isEqualTo(UNCHANGED);
        apply(ShardChanges.setReplication(image, 3));
        assertThat(ShardChanges.wantedReplication(image)).isEqualTo(3);
    }

    /** {@code -Dmillrace.rewrite=true} writes the file anew, which is right only before a release. */
    @Test
    void rowsAreThoseOfTheThirdFormats() throws IOException {
        UUID orders = create(2, null);
        create(2, orders);
        long cancelled = begin(request(orders, 1, 3));
        apply(ReassignmentChanges.cancel(image, cancelled, "The disk is full."));
        end(cancelled);
        long id = begin(new Request(1, 2, group(orders, 0), List.of(5), Reason.LOAD));
        apply(ReassignmentChanges.commit(image, id, 7));
        apply(ReassignmentChanges.confirm(image, id, 2));
        apply(ShardChanges.add(image, 4, List.of(1)));
        apply(ShardChanges.retire(image, 3));
        apply(ShardChanges.setReplication(image, 1));
        apply(BalanceChanges.setBalancing(image, false));
        apply(BalanceChanges.setBalance(image, List.of(orders), Balance.ATOMIC_WRITE));

        List<String> lines = new ArrayList<>();
        HexFormat hex = HexFormat.of();
        rows.scan(
                Family.COORDINATOR,
                new byte[0],
                new byte[] {(byte) 0xFF},
                (key, value) -> lines.add("row " + hex.formatHex(key) + " " + hex.formatHex(value)));
        Path golden = Path.of("src", "test", "resources", "golden", "v3", "layout.txt");
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.write(golden, lines);
        }
        assertThat(lines).isEqualTo(Files.readAllLines(golden));
    }
}
