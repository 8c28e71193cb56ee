package io.millrace.kafka.api;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData.ConfigResource;

/** Lists the topics and brokers. Groups with settings appear in ListGroups, and clients' metrics have none. */
record ListConfigResources(KafkaCore core) implements Api.Handler<ListConfigResourcesRequestData> {
    private static final byte BROKER_LOGGER = 8;
    private static final byte CLIENT_METRICS = 16;

    private static final List<Byte> ALL =
            List.of(DescribeConfigs.TOPIC, DescribeConfigs.BROKER, BROKER_LOGGER, CLIENT_METRICS, GroupConfigs.TYPE);

    @Override
    public CompletableFuture<ListConfigResourcesResponseData> answer(
            ListConfigResourcesRequestData request, Call call) {
        return core.build(core.image().topics().size(), () -> list(request, call));
    }

    private ListConfigResourcesResponseData list(ListConfigResourcesRequestData request, Call call) {
        ListConfigResourcesResponseData response = new ListConfigResourcesResponseData();
        List<Byte> wanted = call.version() == 0
                ? List.of(CLIENT_METRICS)
                : request.resourceTypes().isEmpty() ? ALL : request.resourceTypes();
        if (!call.caller().mayOrReport(Operation.DESCRIBE_CONFIGS, Resource.CLUSTER)) {
            response.setErrorCode(KafkaError.CLUSTER_AUTHORIZATION_FAILED);
        } else if (!ALL.containsAll(wanted)) {
            response.setErrorCode(KafkaError.UNSUPPORTED_VERSION);
        } else {
            response.setConfigResources(wanted.stream()
                    .distinct()
                    .flatMap(type -> names(call, type)
                            .map(name ->
                                    new ConfigResource().setResourceType(type).setResourceName(name)))
                    .toList());
        }
        return response;
    }

    private Stream<String> names(Call call, byte type) {
        return switch (type) {
            case DescribeConfigs.TOPIC ->
                core.topics(call).stream()
                        .filter(topic -> topic.state() == Topic.State.LIVE)
                        .map(Topic::name)
                        .filter(name -> call.caller().may(Operation.DESCRIBE, Resource.topic(name)));
            case DescribeConfigs.BROKER, BROKER_LOGGER ->
                core.brokers().stream().map(BrokerEntry::id).map(String::valueOf);
            default -> Stream.empty();
        };
    }
}
