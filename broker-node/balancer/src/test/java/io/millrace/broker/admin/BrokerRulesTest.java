package io.millrace.broker.admin;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.cluster.Peer;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.BrokerTransitions;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.PlacementUpdate;
import io.millrace.broker.metadata.scale.ShardChanges;
import io.millrace.broker.placement.Capacity;
import io.millrace.broker.placement.Move;
import io.millrace.broker.placement.Spread;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.testing.Seeds;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

final class BrokerRulesTest {
    private static final Capacity ALL = Capacity.unlimited(Set.of(1, 2, 3, 4, 5, 6));

    /** Returns a cluster that has grown from three brokers, which still have all replicas. */
    private static BrokerRules cluster(int brokers) {
        ClusterImage image = changed(BrokerTransitions.form(
                ClusterImage.EMPTY,
                new UUID(1, 1),
                List.of(
                        new ShardEntry(0, ShardEntry.Kind.METADATA, List.of(1, 2, 3)),
                        new ShardEntry(1, ShardEntry.Kind.DATA, List.of(2, 3, 1)),
                        new ShardEntry(2, ShardEntry.Kind.DATA, List.of(3, 1, 2)))));
        for (int id = 1; id <= brokers; id++) {
            image = changed(BrokerTransitions.register(
                    image, BrokerEntry.of(id, 1, "", "host", id, new Peer(id, 1, "host", 1, 2, 3))));
        }
        return new BrokerRules(changed(image.raiseFormats(Formats.OLDEST)));
    }

    private static BrokerRules after(PlacementUpdate update) {
        return new BrokerRules(update.result());
    }

    private static List<Move> moves(PlacementUpdate update) {
        return Move.between(update.base(), update.result());
    }

    private static void assertRefused(ThrowingCallable request, String why) {
        assertThatThrownBy(request)
                .hasMessageContaining(why)
                .isInstanceOfSatisfying(
                        FaultException.class,
                        e -> assertThat(e.fault().code()).isEqualTo(ErrorCode.REPLICATION_UNSUPPORTED));
    }

    @Test
    void aReplacementNeedsAsManyBrokersAsADrain() {
        assertRefused(() -> cluster(3).replace(3, 2, ALL), "only 2 would remain");

        assertThat(moves(cluster(4).replace(3, 2, ALL)))
                .hasSize(3)
                .allMatch(move -> move.to().equals(Set.of(4)));
    }

    private static List<String> delays(PlacementUpdate update, int broker, int down) {
        return after(update).delays(broker, moves(update), one -> one == down);
    }

    @Test
    void aChangeSaysWhatItHasToWaitFor() {
        Capacity withoutFour = Capacity.unlimited(Set.of(1, 2, 3));
        String absence = "Broker 4 is not responding. It gets no replicas until it does.";

        assertThat(delays(cluster(4).drain(3, withoutFour), 3, 4))
                .containsExactly(
                        "Broker 3 keeps 3 replicas until another active broker responds and has the disk space.");
        assertThat(delays(cluster(4).replace(3, 4, withoutFour), 3, 4)).containsExactly(absence);
        assertThat(delays(cluster(4).activate(4), 4, 4)).containsExactly(absence);
        assertThat(delays(cluster(4).drain(3, ALL), 3, 3)).isEmpty();
        assertThat(delays(cluster(5).replace(3, 4, ALL), 3, 5)).isEmpty();
    }

    @Test
    void aReplacementIsRecordedWhileItsSuccessorIsDownOrFull() {
        Capacity full = new Capacity(Map.of(4, new Capacity.Disk(0, 100)), Map.of(1, 60L, 2, 60L));

        for (Capacity capacity : List.of(Capacity.unlimited(Set.of(1, 2)), full)) {
            PlacementUpdate done = cluster(4).replace(3, 4, capacity);
            assertThat(moves(done)).hasSize(3).allMatch(move -> move.to().equals(Set.of(4)));
            assertThat(moves(after(done).replace(3, 4, capacity)))
                    .as("a repetition")
                    .isEmpty();
        }
    }

    @Test
    void aBrokerIsNotRemovedWhileAMoveKeepsItsReplica() {
        List<Move> moves =
                List.of(new Move(1, Set.of(), Set.of(3), "the replica on broker 4 is being verified", false));

        BrokerRules.requireNoMoveFrom(2, moves);
        assertThatThrownBy(() -> BrokerRules.requireNoMoveFrom(3, moves))
                .hasMessageContaining("is being verified")
                .isInstanceOfSatisfying(
                        FaultException.class, e -> assertThat(e.fault().code()).isEqualTo(ErrorCode.BROKER_NOT_EMPTY));
    }

    @Test
    void theBrokerThatADrainWaitsForCannotLeave() {
        PlacementUpdate waiting = cluster(4).drain(3, Capacity.unlimited(Set.of(1, 2, 3)));

        assertThat(moves(waiting)).isEmpty();
        assertRefused(() -> after(waiting).drain(2, ALL), "only 2 would remain");
        assertRefused(() -> after(waiting).drain(4, ALL), "only 2 would remain");
        assertRefused(() -> after(waiting).remove(4), "only 2 would remain");
    }

    @Test
    void fiveReplicasNeedTheDiskSpace() {
        Capacity.Disk full = new Capacity.Disk(0, 0);
        Capacity small = new Capacity(Map.of(1, full, 2, full, 3, full, 4, full, 5, full), Map.of(1, 1L));

        assertRefused(() -> cluster(5).setReplication(5, small), "too little disk space");
    }

    @Seeds(200)
    void everyAcceptedSequenceOfChangesCanBeCompleted(long seed) {
        Random random = new Random(seed);
        BrokerRules rules = cluster(6);
        for (int i = 0; i < 40; i++) {
            int broker = 1 + random.nextInt(6);
            Capacity responding = Capacity.unlimited(IntStream.rangeClosed(1, 6)
                    .filter(any -> random.nextInt(4) > 0)
                    .boxed()
                    .toList());
            int successor = 1 + random.nextInt(6);
            int change = random.nextInt(6);
            PlacementUpdate update;
            try {
                update = switch (change) {
                    case 0 -> rules.drain(broker, responding);
                    case 1 -> rules.replace(broker, successor, responding);
                    case 2 -> rules.remove(broker);
                    case 3 -> rules.setReplication(random.nextBoolean() ? 3 : 5, responding);
                    case 4 -> rules.even(responding);
                    default -> rules.activate(broker);
                };
            } catch (FaultException refused) {
                continue;
            }
            assertThat(moves(update).stream().flatMap(move -> move.to().stream()))
                    .as("brokers that receive a replica respond, unless the operator has named them")
                    .allMatch(to -> responding.disks().containsKey(to) || (change == 1 && to == successor));
            ClusterImage end = update.withReplicas(Spread.awayFromDraining(update.result(), ALL))
                    .result();
            List<Integer> active = end.brokers().values().stream()
                    .filter(one -> one.state() == BrokerEntry.State.ACTIVE)
                    .map(BrokerEntry::id)
                    .toList();
            for (ShardEntry shard : end.shards().values()) {
                assertThat(shard.replicas())
                        .hasSize(ShardChanges.wantedReplication(end))
                        .isSubsetOf(active);
            }
            rules = after(update);
        }
    }
}
