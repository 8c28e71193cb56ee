package io.millrace.broker.metadata.replica;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.internal.v1.FormCluster;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.PlaceShard;
import io.millrace.internal.v1.RaiseFormats;
import io.millrace.internal.v1.RegisterBroker;
import io.millrace.internal.v1.RevokeCertificates;
import io.millrace.internal.v1.SetBrokerState;
import java.util.List;
import java.util.UUID;

/** Forms the cluster, and changes its brokers, replicas and formats. Each method is one {@link MetadataShard#change}. Thread safe. */
public record BrokerEntries(MetadataShard metadata) {
    public ClusterImage form(UUID cluster, List<ShardEntry> shards) {
        FormCluster.Builder form = FormCluster.newBuilder().setClusterId(IdBytes.of(cluster));
        shards.forEach(shard -> form.addShards(MetadataCodec.shardRow(shard)));
        return metadata.change(MetadataEntry.newBuilder().setFormCluster(form));
    }

    public ClusterImage register(BrokerEntry broker) {
        return metadata.change(MetadataEntry.newBuilder()
                .setRegisterBroker(RegisterBroker.newBuilder().setBroker(MetadataCodec.brokerRow(broker))));
    }

    public ClusterImage setState(int broker, BrokerEntry.State state) {
        return metadata.change(MetadataEntry.newBuilder()
                .setSetBrokerState(SetBrokerState.newBuilder().setBroker(broker).setState(MetadataCodec.state(state))));
    }

    /** Refuses the certificates of a broker whose validity begins before this time. */
    public ClusterImage revokeCertificates(int broker, long sinceMillis) {
        return metadata.change(MetadataEntry.newBuilder()
                .setRevokeCertificates(
                        RevokeCertificates.newBuilder().setBroker(broker).setSinceMillis(sinceMillis)));
    }

    /** Sets the brokers of a shard's replicas. */
    public ClusterImage place(int shard, List<Integer> replicas) {
        return metadata.change(MetadataEntry.newBuilder()
                .setPlaceShard(PlaceShard.newBuilder().setShard(shard).addAllReplicas(replicas)));
    }

    /** Makes all brokers write these formats, which each of them knows. */
    public ClusterImage raiseFormats(int formats) {
        return metadata.change(MetadataEntry.newBuilder()
                .setRaiseFormats(RaiseFormats.newBuilder().setFormats(formats)));
    }
}
