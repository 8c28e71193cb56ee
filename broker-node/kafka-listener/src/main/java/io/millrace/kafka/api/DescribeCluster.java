package io.millrace.kafka.api;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.AuthorizedOperations;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;

/** Returns the live brokers. On request it also returns those that are down, as fenced ones. */
record DescribeCluster(KafkaCore core) implements Api.Handler<DescribeClusterRequestData> {
    @Override
    public CompletableFuture<DescribeClusterResponseData> answer(DescribeClusterRequestData request, Call call) {
        DescribeClusterResponseData response =
                new DescribeClusterResponseData().setClusterId(core.clusterId()).setControllerId(core.controller());
        List<BrokerEntry> live = core.liveBrokers(Set.of(response.controllerId()));
        for (BrokerEntry broker : request.includeFencedBrokers() ? core.brokers() : live) {
            BrokerEntry.Listener address = core.address(broker.id());
            if (address != null) {
                response.brokers()
                        .add(new DescribeClusterBroker()
                                .setBrokerId(broker.id())
                                .setHost(address.host())
                                .setPort(address.port())
                                .setIsFenced(!live.contains(broker))
                                .setRack(broker.rack().isEmpty() ? null : broker.rack()));
            }
        }
        if (request.includeClusterAuthorizedOperations()) {
            response.setClusterAuthorizedOperations(AuthorizedOperations.ofCluster(call.caller()));
        }
        return CompletableFuture.completedFuture(response);
    }
}
