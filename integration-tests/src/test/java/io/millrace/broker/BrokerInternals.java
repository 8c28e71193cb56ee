package io.millrace.broker;

import io.millrace.broker.host.OpenShards;
import io.millrace.broker.member.OwnReplicas;
import io.millrace.broker.metadata.replica.MetadataView;

/** Gives the tests in other packages the parts of a running broker that are not public. */
public record BrokerInternals(Broker broker) {
    public OpenShards shards() {
        return broker.shards();
    }

    public OwnReplicas replicas() {
        return broker.replicas();
    }

    public MetadataView metadataView() {
        return broker.metadataView();
    }
}
