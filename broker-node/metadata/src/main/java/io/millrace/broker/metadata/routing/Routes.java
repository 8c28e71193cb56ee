package io.millrace.broker.metadata.routing;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.cluster.LeaderTable.Leader;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.Leadership;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Decides whether this broker serves a request, or which broker leads its shard. Thread safe; must not block. */
public interface Routes {
    /** The leader of a shard of which no leader was reported. */
    Leader NO_LEADER = new Leader(0, LeaderTable.UNKNOWN);

    /**
     * Returns null if this broker leads the shard. Else returns NOT_LEADER with the leader, or SHARD_UNAVAILABLE where
     * none is known.
     */
    @Nullable
    Fault elsewhere(int shard, String resource);

    /**
     * Whether this broker's replica of the shard accepts writes. It does so while it leads, and already once it is
     * elected; until it leads, requests wait there. Reads are not served before it leads.
     */
    boolean takesWrites(int shard);

    /** Returns the leader of the shard; the broker is {@link LeaderTable#UNKNOWN} where none is known. */
    Leader leader(int shard);

    /**
     * Adds a listener, which runs when another leader becomes known, until {@link #unlisten}. It must not block or
     * throw.
     */
    void listen(Runnable listener);

    void unlisten(Runnable listener);

    /** Runs the listeners, since partitions that have moved to another shard may have another leader. */
    default void partitionsMoved() {}

    /** Whether the metadata is up to date, so that what it does not contain does not exist. */
    boolean isCurrent();

    /**
     * Whether this broker has just started, and still expects current metadata. Until then its image may lack changes that
     * it had confirmed before.
     */
    default boolean isStarting() {
        return false;
    }

    /**
     * Returns the routes of a standalone broker, which serves all requests.
     *
     * @param own what its replica of a shard sees; null where it is not open
     */
    static Routes alone(int self, IntFunction<@Nullable Leadership> own) {
        return new Routes() {
            @Override
            public @Nullable Fault elsewhere(int shard, String resource) {
                return null;
            }

            @Override
            public boolean takesWrites(int shard) {
                return true;
            }

            @Override
            public Leader leader(int shard) {
                Leadership leadership = own.apply(shard);
                return leadership == null
                        ? NO_LEADER
                        : new Leader(leadership.term(), leadership.leading() ? self : LeaderTable.UNKNOWN);
            }

            // A standalone broker leads its shards before it serves, so there are no changes.
            @Override
            public void listen(Runnable listener) {}

            @Override
            public void unlisten(Runnable listener) {}

            @Override
            public boolean isCurrent() {
                Leadership metadata = own.apply(ShardEntry.METADATA_SHARD);
                return metadata != null && metadata.leading(); // before that, its log is not applied to the end
            }
        };
    }

    /**
     * Returns the routes of a member of a cluster, which depend on the leaders.
     *
     * @param own what this broker's own replica of a shard sees now; null where it has none
     */
    static Routes inCluster(
            int self,
            IntFunction<@Nullable Leadership> own,
            LeaderTable leaders,
            Supplier<ClusterImage> image,
            BooleanSupplier isCurrent,
            BooleanSupplier isStarting) {
        return new Routes() {
            @Override
            public @Nullable Fault elsewhere(int shard, String resource) {
                return leads(shard) ? null : fault(shard, resource, leaders.broker(shard));
            }

            @Override
            public boolean takesWrites(int shard) {
                Leadership leadership = own.apply(shard);
                return leadership != null && leadership.role() != Leadership.Role.FOLLOWING;
            }

            private boolean leads(int shard) {
                Leadership leadership = own.apply(shard);
                return leadership != null && leadership.leading();
            }

            private Fault fault(int shard, String resource, int leader) {
                BrokerEntry broker = image.get().brokers().get(leader);
                BrokerEntry.Listener client = broker == null ? null : broker.client();
                if (leader == self || client == null) {
                    return Fault.of(
                            ErrorCode.SHARD_UNAVAILABLE,
                            resource,
                            "Shard " + shard + " has no known leader. Try again.");
                }
                return Fault.of(
                        ErrorCode.NOT_LEADER,
                        resource,
                        "Broker " + leader + " is the leader of shard " + shard + ".",
                        new Fault.Leader(client.host(), client.port()));
            }

            @Override
            public Leader leader(int shard) {
                Leader heard = leaders.leader(shard);
                Leadership leadership = own.apply(shard);
                if (leadership != null && leadership.leading()) {
                    return new Leader(leadership.term(), self);
                }
                return heard == null
                        ? NO_LEADER
                        : heard.broker() == self ? new Leader(heard.term(), LeaderTable.UNKNOWN) : heard;
            }

            @Override
            public void listen(Runnable listener) {
                leaders.listen(listener);
            }

            @Override
            public void unlisten(Runnable listener) {
                leaders.unlisten(listener);
            }

            @Override
            public void partitionsMoved() {
                leaders.notifyListeners();
            }

            @Override
            public boolean isCurrent() {
                return isCurrent.getAsBoolean();
            }

            @Override
            public boolean isStarting() {
                return isStarting.getAsBoolean();
            }
        };
    }
}
