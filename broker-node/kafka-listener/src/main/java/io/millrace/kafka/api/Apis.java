package io.millrace.kafka.api;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.jspecify.annotations.Nullable;

/**
 * All served APIs. An API is announced only if it answers every request correctly, be it with a refusal, because
 * clients change their behaviour by what is announced.
 * Kafka's own tables ({@code ApiKeys}) are not loaded: they cost a third of a second of CPU time at startup.
 */
public final class Apis {
    private final KafkaCore core;
    private final Map<Short, Api> byKey;

    /** @param groups the APIs of consumer groups */
    public Apis(KafkaCore core, List<Api> groups) {
        this.core = core;
        Produce produce = new Produce(core);
        PlacementRequests placement = new PlacementRequests(core);
        List<Api> all = List.of(
                // librdkafka before 2.11 disables compression if version 0 is missing. Requests below version 3 are
                // refused.
                Api.of(Api.PRODUCE, 0, 12, 9, ProduceRequestData::new, produce),
                Api.of(1, 4, 17, 12, FetchRequestData::new, new Fetch(core)),
                Api.of(2, 1, 11, 6, ListOffsetsRequestData::new, new ListOffsets(core)),
                Api.of(3, 0, 13, 9, MetadataRequestData::new, new Metadata(core)),
                Api.of(10, 0, 5, 3, FindCoordinatorRequestData::new, new FindCoordinator(core)),
                Api.of(
                        Api.API_VERSIONS,
                        0,
                        4,
                        3,
                        ApiVersionsRequestData::new,
                        (request, call) -> ApiVersions.handle(this, request, call)),
                Api.of(19, 2, 7, 5, CreateTopicsRequestData::new, new CreateTopics(core)),
                Api.of(20, 1, 6, 4, DeleteTopicsRequestData::new, new DeleteTopics(core)),
                Api.of(21, 0, 2, 2, DeleteRecordsRequestData::new, new DeleteRecords(core)),
                Api.of(22, 0, 5, 2, InitProducerIdRequestData::new, new InitProducerId(core)),
                Api.of(23, 2, 4, 4, OffsetForLeaderEpochRequestData::new, new OffsetForLeaderEpoch(core)),
                Api.of(32, 1, 4, 4, DescribeConfigsRequestData::new, new DescribeConfigs(core)),
                Api.of(34, 1, 2, 2, AlterReplicaLogDirsRequestData::new, placement::moveToDirectory),
                Api.of(35, 1, 4, 2, DescribeLogDirsRequestData::new, new DescribeLogDirs(core)),
                Api.of(43, 0, 2, 2, ElectLeadersRequestData::new, placement::elect),
                Api.of(45, 0, 1, 0, AlterPartitionReassignmentsRequestData::new, placement::reassign),
                Api.of(46, 0, 0, 0, ListPartitionReassignmentsRequestData::new, new ListPartitionReassignments(core)),
                Api.of(55, 0, 2, 0, DescribeQuorumRequestData::new, new DescribeQuorum(core)),
                Api.of(60, 0, 2, 0, DescribeClusterRequestData::new, new DescribeCluster(core)),
                Api.of(74, 0, 1, 0, ListConfigResourcesRequestData::new, new ListConfigResources(core)),
                Api.of(75, 0, 0, 0, DescribeTopicPartitionsRequestData::new, new DescribeTopicPartitions(core)));
        List<Api> changes = List.of(
                Api.of(33, 0, 2, 2, AlterConfigsRequestData::new, new AlterConfigs(core)),
                Api.of(37, 0, 3, 2, CreatePartitionsRequestData::new, new CreatePartitions(core)),
                Api.of(44, 0, 1, 1, IncrementalAlterConfigsRequestData::new, new IncrementalAlterConfigs(core)));
        byKey = Stream.of(all, changes, groups, DelegationTokens.all())
                .flatMap(List::stream)
                .map(this::measured)
                .collect(Collectors.toUnmodifiableMap(Api::key, Function.identity()));
    }

    private Api measured(Api api) {
        return api.measured(() -> core.times());
    }

    public @Nullable Api get(short key) {
        return byKey.get(key);
    }

    int formats() {
        return core.image().formats();
    }

    Collection<Api> served() {
        return byKey.values();
    }
}
