package io.millrace.broker.start;

import io.millrace.broker.balance.ShardCount;
import io.millrace.broker.cluster.FullDisks;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.cluster.WallClocks;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.member.OwnReplicas;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.replica.MetadataLeadership;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metrics.BrokerMetrics;
import io.millrace.broker.ops.ClusterHealth;
import io.millrace.broker.ops.Reach;
import io.millrace.broker.repair.OtherReplicas;
import io.millrace.broker.verify.ReplicaCheck;
import io.millrace.broker.verify.Verification;
import io.millrace.error.Fault;
import io.millrace.replication.extent.BlockSource;
import io.millrace.storage.index.IndexMemory;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Everything in which a {@link Standalone} broker differs from a {@link ClusterMember}. A role has open shards from its
 * creation, and becomes {@link Active} once the core is built.
 */
public sealed interface ClusterRole permits Standalone, ClusterMember {
    /** Joins the cluster, if one is configured, and opens the shards. Joining has no timeout. */
    static ClusterRole open(Host host, BlockSource blocks) {
        IndexMemory memory = host.parts()
                .add("index memory", IndexMemory.of(host.config().machine().indexBytes()));
        BrokerMetrics.indexes(host.metrics(), memory);
        ShardOpening shards = new ShardOpening(host, memory, blocks);
        return host.config().peers().isStandalone() ? Standalone.open(host, shards) : ClusterMember.join(host, shards);
    }

    OwnReplicas own();

    /** Returns how other brokers reach this one; null for a standalone broker. */
    @Nullable
    Peer peer();

    /** Whether this broker has the newest metadata. Until it has, the metadata must not cause any deletion. */
    boolean isCurrent();

    OtherReplicas otherReplicas();

    /** Returns the wall clocks of the other brokers. */
    WallClocks clocks();

    /** Sends this broker's clocks to the other brokers. */
    void publishTime(long wallMillis, long steadyMillis);

    FullDisks fullDisks();

    ShardCount shardCount();

    Routes routes();

    MetadataShard metadata();

    MetadataLeadership metadataLeadership();

    /** Returns the same client on each call. */
    Router router();

    /** Returns the check of any broker's replicas, given that of this broker's. */
    Verification.Replicas replicaChecks(ReplicaCheck local);

    /**
     * Starts the role's work, and blocks until this broker's metadata has at least {@link Formats#OLDEST}. A member waits
     * for that without a timeout. A standalone broker also waits until it leads its shards.
     */
    Active activate(CoreParts core);

    /** A role whose broker has a core. */
    interface Active {
        ClusterHealth health();

        /** Returns the forwarding of client calls to other brokers; null for a standalone broker. */
        @Nullable
        Forwarding forwarding();

        /** Whether the replica of this shard can serve. */
        boolean isReady(int shard);

        /** Returns why the broker is not ready, apart from quarantined shards. */
        List<String> unreadyReasons();

        /** Whether the only such reasons are moves, or shards that no broker leads while another one is available here. */
        default boolean isServing() {
            return unreadyReasons().isEmpty();
        }

        default Reach reach() {
            return Reach.FULL;
        }

        /** Returns the members of the cluster that are not completely drained, or none if that is unknown. */
        default List<Integer> neededBrokers() {
            return List.of();
        }

        /**
         * Registers this broker in the metadata. A member waits for a limited time, then continues in the background.
         *
         * @param beforeJoin stores what the other members must know as soon as this broker is one of them
         * @param onRefusal called if the cluster rejects or removes this broker after this method has returned
         */
        void register(BrokerEntry entry, Runnable beforeJoin, Consumer<Fault> onRefusal);

        /** Whether this broker has registered since its start, and so has loaded all metadata changes from before that. */
        boolean isRegistered();

        /** Called when the broker begins to serve clients. */
        void serving();
    }
}
