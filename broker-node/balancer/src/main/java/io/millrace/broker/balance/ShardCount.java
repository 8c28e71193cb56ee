package io.millrace.broker.balance;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.scale.ShardChanges;
import io.millrace.broker.placement.Spread;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The number of data shards follows the number of brokers. Pure.
 *
 * @param initialShards with which the cluster was formed
 * @param initialBrokers likewise
 */
public record ShardCount(int initialShards, int initialBrokers) {
    private static final int MAX_PER_BROKER = 16;
    private static final int MIN_BROKERS = 3;

    /** Returns how many shards are missing; negative if there are too many. Retiring shards do not count. */
    int missing(ClusterImage image) {
        int brokers = members(image).size();
        int present =
                image.dataShards() - inState(image, ShardEntry.State.RETIRING).size();
        int wanted = Math.max(initialShards, Math.min(MAX_PER_BROKER, initialShards / initialBrokers) * brokers);
        return brokers < MIN_BROKERS ? 0 : wanted - present;
    }

    /** Returns the actions that provide the missing shards; none while the number of shards must not change. */
    public List<Action> additions(ClusterImage image, Set<Integer> responding) {
        if (!image.layout().isBalancing() || obstacle(image, responding).isPresent()) {
            return List.of();
        }
        int missing = Math.max(0, missing(image));
        List<Action> actions = new ArrayList<>();
        inState(image, ShardEntry.State.RETIRING).stream()
                .limit(missing)
                .forEach(shard -> actions.add(new Action.KeepShard(shard)));
        ClusterImage next = image;
        while (actions.size() < missing) {
            Action.AddShard add = new Action.AddShard(ShardChanges.nextId(next), Spread.forNewShard(next));
            next = ((ClusterImage.Outcome.Changed) ShardChanges.add(next, add.shard(), add.replicas())).image();
            actions.add(add);
        }
        return List.copyOf(actions);
    }

    /** Returns why the number of shards must not change. While a broker is down or draining, a new one replaces it. */
    static Optional<String> obstacle(ClusterImage image, Set<Integer> responding) {
        List<BrokerEntry> members = members(image);
        for (BrokerEntry broker : members) {
            if (broker.state() == BrokerEntry.State.DRAINING) {
                return Optional.of("broker " + broker.id() + " is draining");
            }
            if (!responding.contains(broker.id())) {
                return Optional.of("broker " + broker.id() + " is not responding");
            }
        }
        boolean isReplicated = image.replication() == ShardChanges.wantedReplication(image)
                && (image.replication() > 1 || members.size() < MIN_BROKERS);
        return isReplicated ? Optional.empty() : Optional.of("the replication factor is changing");
    }

    static List<BrokerEntry> members(ClusterImage image) {
        return image.brokers().values().stream()
                .filter(broker -> broker.state() != BrokerEntry.State.REMOVED)
                .toList();
    }

    static List<Integer> inState(ClusterImage image, ShardEntry.State state) {
        return image.shards().values().stream()
                .filter(shard -> shard.kind() == ShardEntry.Kind.DATA && shard.state() == state)
                .map(ShardEntry::id)
                .toList();
    }
}
