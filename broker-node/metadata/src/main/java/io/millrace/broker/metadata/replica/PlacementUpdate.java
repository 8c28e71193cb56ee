package io.millrace.broker.metadata.replica;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.BrokerTransitions;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.scale.ShardChanges;
import io.millrace.internal.v1.LayoutCommand;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.PlaceShard;
import io.millrace.internal.v1.SetBrokerState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A decision about the states of brokers, the replication and the replicas of shards, made on one image. It takes effect
 * only if none of these has changed since: see {@link BrokerEntries#commit}. Immutable. A method throws the {@link
 * io.millrace.error.FaultException} with which the metadata would refuse its command.
 */
public final class PlacementUpdate {
    private final ClusterImage base;
    private final ClusterImage result;
    private final List<MetadataEntry> commands;

    private PlacementUpdate(ClusterImage base, ClusterImage result, List<MetadataEntry> commands) {
        this.base = base;
        this.result = result;
        this.commands = List.copyOf(commands);
    }

    public static PlacementUpdate of(ClusterImage base) {
        return new PlacementUpdate(base, base, List.of());
    }

    /** Returns the image on which the decision was made. */
    public ClusterImage base() {
        return base;
    }

    /** Returns that image with the changes. */
    public ClusterImage result() {
        return result;
    }

    List<MetadataEntry> commands() {
        return commands;
    }

    public PlacementUpdate withState(int broker, BrokerEntry.State state) {
        return with(
                BrokerTransitions.setState(result, broker, state),
                MetadataEntry.newBuilder()
                        .setSetBrokerState(
                                SetBrokerState.newBuilder().setBroker(broker).setState(MetadataCodec.state(state))));
    }

    public PlacementUpdate withReplication(int replication) {
        return with(
                ShardChanges.setReplication(result, replication),
                MetadataEntry.newBuilder().setLayout(LayoutCommand.newBuilder().setSetReplication(replication)));
    }

    /** @param placement the brokers of each shard that changes, the preferred leader first */
    public PlacementUpdate withReplicas(Map<Integer, List<Integer>> placement) {
        PlacementUpdate next = this;
        for (Map.Entry<Integer, List<Integer>> one : placement.entrySet()) {
            next = next.with(
                    BrokerTransitions.place(next.result, one.getKey(), one.getValue()),
                    MetadataEntry.newBuilder()
                            .setPlaceShard(PlaceShard.newBuilder()
                                    .setShard(one.getKey())
                                    .addAllReplicas(one.getValue())));
        }
        return next;
    }

    /** A command without effect is sent too, so that the leader checks that the image was current. */
    private PlacementUpdate with(Outcome outcome, MetadataEntry.Builder entry) {
        if (outcome instanceof Outcome.Refused refused) {
            throw refused.fault().asException();
        }
        List<MetadataEntry> all = new ArrayList<>(commands);
        all.add(entry.build());
        return new PlacementUpdate(base, outcome instanceof Outcome.Changed changed ? changed.image() : result, all);
    }

    /** Returns a hash of what such a decision depends on. Brokers of different releases must compute the same value. */
    static long fingerprint(ClusterImage image) {
        Hasher hasher = Hashing.murmur3_128().newHasher().putInt(image.layout().replication());
        hasher.putInt(image.brokers().size());
        image.brokers()
                .forEach((id, broker) ->
                        hasher.putInt(id).putUnencodedChars(broker.state().name()));
        image.shards().forEach((id, shard) -> {
            hasher.putInt(id).putInt(shard.replicas().size());
            shard.replicas().forEach(hasher::putInt);
        });
        return hasher.hash().asLong();
    }
}
