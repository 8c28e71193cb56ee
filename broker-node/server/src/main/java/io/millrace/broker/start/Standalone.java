package io.millrace.broker.start;

import io.millrace.broker.balance.ShardCount;
import io.millrace.broker.cluster.FullDisks;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.cluster.WallClocks;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.member.OwnReplicas;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.MetadataLeadership;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.ops.ClusterHealth;
import io.millrace.broker.ops.CopyState;
import io.millrace.broker.repair.OtherReplicas;
import io.millrace.broker.verify.ReplicaCheck;
import io.millrace.broker.verify.Verification;
import io.millrace.error.Fault;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The role of a broker without a cluster. It has the only replica of every shard.
 *
 * @param metadataLed gets a permit at each change of the metadata's leadership
 */
record Standalone(Host host, OwnReplicas own, Router router, Semaphore metadataLed) implements ClusterRole {
    static Standalone open(Host host, ShardOpening opening) {
        Semaphore metadataLed = new Semaphore(0);
        host.changes().onLeadership((shard, leadership) -> {
            if (shard == ShardEntry.METADATA_SHARD) {
                metadataLed.release();
            }
        });
        NavigableSet<Integer> ids = new TreeSet<>();
        IntStream.rangeClosed(0, host.directory().identity().dataShards()).forEach(ids::add);
        return new Standalone(
                host,
                opening.own(opening.open(ids, null), shard -> CopyState.NONE),
                Router.standalone(host.view()::image, host.nanos()::getAsLong),
                metadataLed);
    }

    @Override
    public @Nullable Peer peer() {
        return null;
    }

    @Override
    public boolean isCurrent() {
        return own.leads(ShardEntry.METADATA_SHARD);
    }

    @Override
    public OtherReplicas otherReplicas() {
        return OtherReplicas.NONE;
    }

    @Override
    public WallClocks clocks() {
        return new WallClocks(host.environment().time()::nanos);
    }

    @Override
    public void publishTime(long wallMillis, long steadyMillis) {}

    @Override
    public FullDisks fullDisks() {
        return new FullDisks(host.nanos());
    }

    @Override
    public ShardCount shardCount() {
        return new ShardCount(host.directory().identity().dataShards(), 1);
    }

    @Override
    public Routes routes() {
        return Routes.alone(host.brokerId(), own::leadership);
    }

    @Override
    public MetadataShard metadata() {
        return MetadataShard.alone(
                host.view(), Objects.requireNonNull(own.metadata()), CoreParts.METADATA_TIMEOUT, router().clock());
    }

    @Override
    public MetadataLeadership metadataLeadership() {
        return new MetadataLeadership(own::metadata, metadata(), version -> {});
    }

    @Override
    public Verification.Replicas replicaChecks(ReplicaCheck local) {
        return (broker, request, sink) -> local.run(request, sink);
    }

    @Override
    public Active activate(CoreParts core) {
        MetadataShard metadata = core.core().metadata();
        new SingleBrokerBootstrap(own, metadataLed, host.nanos())
                .form(
                        metadata,
                        host.directory().identity().clusterId(),
                        host.brokerId(),
                        own.shards().ids());
        return new Running(host.brokerId(), own, metadata);
    }

    private record Running(int self, OwnReplicas own, MetadataShard metadata) implements Active {
        @Override
        public ClusterHealth health() {
            return new SingleBrokerHealth(self, own);
        }

        @Override
        public @Nullable Forwarding forwarding() {
            return null;
        }

        @Override
        public boolean isReady(int shard) {
            return own.leads(shard);
        }

        @Override
        public List<String> unreadyReasons() {
            List<String> reasons = new ArrayList<>();
            Set<Integer> quarantined = own.shards().quarantined().keySet();
            for (int shard : own.shards().ids()) {
                if (!own.leads(shard) && !quarantined.contains(shard)) {
                    reasons.add("shard/" + shard + (shard == 0 ? " (metadata)" : "") + " has no ready leader");
                }
            }
            if (!metadata.image().brokers().containsKey(self)) {
                reasons.add("the broker is not registered yet");
            }
            return reasons;
        }

        @Override
        public void register(BrokerEntry entry, Runnable beforeJoin, Consumer<Fault> onRefusal) {
            metadata.brokers().register(entry);
        }

        /** A standalone broker has loaded its metadata before it opens a port. */
        @Override
        public boolean isRegistered() {
            return true;
        }

        @Override
        public void serving() {}
    }
}
