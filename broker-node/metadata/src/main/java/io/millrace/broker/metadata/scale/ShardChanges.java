package io.millrace.broker.metadata.scale;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.layout.Layout;
import io.millrace.error.ErrorCode;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Adds and removes data shards in a {@link ClusterImage}, and sets their replication. Pure; changes are idempotent. */
public final class ShardChanges {
    private ShardChanges() {}

    /** Returns the id of the next shard. Ids are never reused. */
    public static int nextId(ClusterImage image) {
        return Math.max(
                image.layout().nextShard(),
                image.shards().isEmpty() ? 0 : image.shards().lastKey() + 1);
    }

    public static boolean wasRemoved(ClusterImage image, int shard) {
        return shard < nextId(image) && !image.shards().containsKey(shard);
    }

    /** Returns the number of replicas that each shard is to have. */
    public static int wantedReplication(ClusterImage image) {
        return image.layout().replication() == 0
                ? image.replication()
                : image.layout().replication();
    }

    /** Adds a shard in state CREATING. The first broker is its founder. */
    public static Outcome add(ClusterImage image, int id, List<Integer> replicas) {
        if (id < nextId(image)) {
            return new Outcome.Unchanged();
        }
        if (id > nextId(image)) {
            return refused(id, "The next shard must have the id " + nextId(image) + ".");
        }
        if (replicas.isEmpty()
                || Set.copyOf(replicas).size() < replicas.size()
                || !activeBrokers(image).containsAll(replicas)) {
            return refused(id, "Invalid replica assignment " + replicas + ": it must list distinct active brokers.");
        }
        BrokerEntry first = Objects.requireNonNull(image.brokers().get(replicas.get(0)));
        ShardEntry shard = new ShardEntry(
                id,
                ShardEntry.Kind.DATA,
                replicas,
                ShardEntry.State.CREATING,
                new ShardEntry.Founder(first.id(), first.incarnation()));
        return Outcome.changed(
                with(image, shard).layout(image.layout().withNextShard(id + 1)).build());
    }

    /** CREATING or RETIRING → ACTIVE. */
    public static Outcome activate(ClusterImage image, int id) {
        ShardEntry shard = image.shards().get(id);
        return shard == null
                ? refused(id, "There is no shard " + id + ".")
                : setState(image, shard, ShardEntry.State.ACTIVE);
    }

    /** ACTIVE → RETIRING. */
    public static Outcome retire(ClusterImage image, int id) {
        ShardEntry shard = image.shards().get(id);
        if (shard == null || !image.servingShards().contains(id)) {
            return refused(id, "Shard " + id + " is not an active data shard.");
        }
        if (image.shards().values().stream().noneMatch(other -> other.id() != id && other.isActiveData())) {
            return refused(id, "The last active data shard cannot be retired.");
        }
        return setState(image, shard, ShardEntry.State.RETIRING);
    }

    /** Removes a shard that is CREATING, or RETIRING and empty. */
    public static Outcome remove(ClusterImage image, int id) {
        ShardEntry shard = image.shards().get(id);
        if (shard == null) {
            return new Outcome.Unchanged();
        }
        if (shard.state() == ShardEntry.State.ACTIVE || !isEmpty(image, id)) {
            return refused(id, "Shard " + id + " is active, or still has partitions, slots or a reassignment.");
        }
        SortedMap<Integer, ShardEntry> shards = new TreeMap<>(image.shards());
        shards.remove(id);
        // The epoch bases of new partitions no longer count the terms of this shard.
        Layout layout = image.layout()
                .withNextShard(nextId(image))
                .withoutArrival(id)
                .withEpochFloor(image.layout().epochFloor() + ReassignmentChanges.EPOCH_GAP);
        return Outcome.changed(image.next().shards(shards).layout(layout).build());
    }

    /** Whether no partition, slot or reassignment names the shard. */
    public static boolean isEmpty(ClusterImage image, int shard) {
        return !image.topics().partitionsOfShards().containsKey(shard)
                && !image.slots().contains(shard)
                && image.layout().reassignmentOf(shard) == null;
    }

    /** Sets the number of replicas that each shard is to have. Replica placement then changes the shards. */
    public static Outcome setReplication(ClusterImage image, int replication) {
        if (replication == image.layout().replication()) {
            return new Outcome.Unchanged();
        }
        int brokers = activeBrokers(image).size();
        if (!Set.of(1, 3, 5).contains(replication) || replication > brokers) {
            return Outcome.refused(
                    ErrorCode.REPLICATION_UNSUPPORTED,
                    "cluster/" + image.clusterId(),
                    "Invalid replication factor " + replication
                            + ": it must be 1, 3 or 5, and at most the number of active brokers, which is " + brokers
                            + ".");
        }
        return Outcome.changed(
                image.next().layout(image.layout().withReplication(replication)).build());
    }

    private static List<Integer> activeBrokers(ClusterImage image) {
        return image.brokers().values().stream()
                .filter(broker -> broker.state() == BrokerEntry.State.ACTIVE)
                .map(BrokerEntry::id)
                .toList();
    }

    private static Outcome setState(ClusterImage image, ShardEntry shard, ShardEntry.State state) {
        ShardEntry next = new ShardEntry(shard.id(), shard.kind(), shard.replicas(), state, null);
        return shard.state() == state
                ? new Outcome.Unchanged()
                : Outcome.changed(with(image, next).build());
    }

    private static ClusterImage.Builder with(ClusterImage image, ShardEntry shard) {
        SortedMap<Integer, ShardEntry> shards = new TreeMap<>(image.shards());
        shards.put(shard.id(), shard);
        return image.next().shards(shards);
    }

    private static Outcome refused(int shard, String message) {
        return Outcome.refused(ErrorCode.INVALID_REQUEST, "shard/" + shard, message);
    }
}
