package io.millrace.kafka.api;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.call.Call;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.jspecify.annotations.Nullable;

/** Returns the size of each replica on this broker. Kafka's tools show it as the size of a topic. */
record DescribeLogDirs(KafkaCore core) implements Api.Handler<DescribeLogDirsRequestData> {
    /** A broker has one data directory, and clients do not need its path. */
    private static final String DIRECTORY = "data";

    @Override
    public CompletableFuture<DescribeLogDirsResponseData> answer(DescribeLogDirsRequestData request, Call call) {
        return KafkaCore.run(core.reads(), () -> {
            DescribeLogDirsResult directory = new DescribeLogDirsResult().setLogDir(DIRECTORY);
            for (Topic topic : core.topics(call)) {
                DescribableLogDirTopic wanted =
                        request.topics() == null ? null : request.topics().find(topic.name());
                boolean isWanted = request.topics() == null || wanted != null;
                if (isWanted && call.caller().may(Operation.DESCRIBE, Resource.topic(topic.name()))) {
                    List<DescribeLogDirsPartition> partitions = partitions(topic, wanted);
                    if (!partitions.isEmpty()) {
                        directory
                                .topics()
                                .add(new DescribeLogDirsTopic()
                                        .setName(topic.name())
                                        .setPartitions(partitions));
                    }
                }
            }
            return new DescribeLogDirsResponseData().setResults(List.of(directory));
        });
    }

    /** @param wanted null: all partitions */
    private List<DescribeLogDirsPartition> partitions(Topic topic, @Nullable DescribableLogDirTopic wanted) {
        List<DescribeLogDirsPartition> found = new ArrayList<>();
        for (int number = 0; number < topic.partitions().size(); number++) {
            PartitionStatus status = wanted == null || wanted.partitions().contains(number)
                    ? status(topic.partitions().get(number).shard(), new PartitionId(topic.id(), number))
                    : null;
            if (status != null) {
                found.add(
                        new DescribeLogDirsPartition().setPartitionIndex(number).setPartitionSize(status.bytes()));
            }
        }
        return found;
    }

    private @Nullable PartitionStatus status(int shard, PartitionId partition) {
        Shard replica = core.core().partitions().replica(shard);
        try {
            return replica == null ? null : replica.partition(partition);
        } catch (FaultException e) {
            return null; // the replica is out of service
        }
    }
}
