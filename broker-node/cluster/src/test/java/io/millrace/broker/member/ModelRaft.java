package io.millrace.broker.member;

import static java.util.Objects.requireNonNull;

import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.SimulatedMetadata;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.broker.ops.ReplicaState;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.protocol.Faults;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Stands in for Raft and replica placement in the {@link MembershipModel}. A voter can lead while it reaches a majority
 * at the addresses that it knows. All shards have the same voters and leader.
 */
final class ModelRaft {
    private static final int REPLICAS = 3;

    final Formation formation;
    private final MembershipModel model;
    private final SimulatedMetadata log;
    private final List<Peer> voters;
    private @Nullable ModelBroker leader;
    private long term;

    ModelRaft(MembershipModel model, Formation formation) {
        this.model = model;
        this.formation = formation;
        log = new SimulatedMetadata(model.simulation, model.network);
        voters = new ArrayList<>(formation.voters());
    }

    ClusterImage image() {
        return log.image();
    }

    boolean hasHadLeader() {
        return term > 0;
    }

    boolean isLeader(ModelBroker broker) {
        return broker.equals(leader);
    }

    /** Whether a majority of the voters has this property. */
    boolean hasMajority(Predicate<Peer> property) {
        return 2 * voters.stream().filter(property).count() > voters.size();
    }

    private boolean isVoter(ModelBroker broker) {
        return voters.stream().anyMatch(broker.peer::isSame);
    }

    private boolean canLead(ModelBroker broker) {
        return isVoter(broker)
                && hasMajority(voter -> {
                    ModelBroker other = broker.reached(voter.broker());
                    return other != null && other.peer.isSame(voter);
                });
    }

    /** @param mayKeepReplica whether a broker keeps its replica if another one could take it */
    void step(Predicate<Peer> mayKeepReplica) {
        if (leader != null && !canLead(leader)) {
            leader.leaders.gone(leader.id);
            leader = null;
        }
        List<ModelBroker> candidates =
                model.running().stream().filter(this::canLead).toList();
        if (leader == null && !candidates.isEmpty() && model.simulation.chance(50)) {
            leader = model.simulation.oneOf(candidates);
            model.simulation.log("broker", leader.id, "leads in term", ++term);
        }
        if (leader != null) {
            reachedByLeader().stream()
                    .filter(broker -> !isVoter(broker) && isRegistered(broker.peer))
                    .findFirst()
                    .ifPresent(spare -> place(spare.peer, mayKeepReplica));
            replicate();
        }
    }

    /** Whether the metadata has the broker with this data directory. */
    boolean isRegistered(Peer broker) {
        BrokerEntry entry = image().brokers().get(broker.broker());
        return entry != null && entry.incarnation() == broker.incarnation();
    }

    private void place(Peer spare, Predicate<Peer> mayKeepReplica) {
        voters.removeIf(voter -> voter.broker() == spare.broker());
        if (voters.size() == REPLICAS && mayKeepReplica.test(spare)) {
            voters.stream().filter(mayKeepReplica.negate()).findFirst().ifPresent(voters::remove);
        }
        if (voters.size() < REPLICAS) {
            voters.add(spare);
            model.simulation.log(
                    "the voters are", voters.stream().map(Peer::broker).toList());
        }
    }

    private List<ModelBroker> reachedByLeader() {
        ModelBroker from = requireNonNull(leader);
        return model.running().stream()
                .filter(broker -> broker.equals(from.reached(broker.id)))
                .toList();
    }

    private void replicate() {
        int from = requireNonNull(leader).id;
        for (ModelBroker broker : reachedByLeader()) {
            if (isVoter(broker)) {
                broker.disk.replica = image();
                broker.view.offer(image());
            }
            shards().forEach(shard -> broker.leaders.announced(shard, term, from));
        }
    }

    MetadataChange commit(MetadataEntry.Builder entry) {
        if (!canLead(requireNonNull(leader))) {
            throw Faults.unavailable("shard/0", "The leader has lost its majority.");
        }
        List<ModelBroker> replicas =
                reachedByLeader().stream().filter(this::isVoter).toList();
        MetadataChange change = log.change(entry);
        // The change may alter the addresses that the leader uses, but a majority has stored it before.
        replicas.forEach(replica -> replica.disk.replica = image());
        replicas.forEach(replica -> replica.view.offer(image()));
        return change;
    }

    List<ReplicaState> leaderStates() {
        int broker = requireNonNull(leader).id;
        return shards().mapToObj(shard -> LeaderStates.of(shard, term, broker, List.of(), false))
                .toList();
    }

    private IntStream shards() {
        return IntStream.rangeClosed(0, formation.dataShards());
    }
}
