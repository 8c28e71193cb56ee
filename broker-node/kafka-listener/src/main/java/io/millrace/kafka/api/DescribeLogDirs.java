package io.millrace.kafka.api;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.call.Call;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Returns the size of each replica on this broker. Kafka's tools show it as the size of a topic. */
record DescribeLogDirs(KafkaCore core) implements Api.Handler<DescribeLogDirsRequestData> {
    private static final Logger LOG = LoggerFactory.getLogger(DescribeLogDirs.class);

    /** A broker has one data directory, and clients do not need its path. */
    static final String DIRECTORY = "data";

    @Override
    public CompletableFuture<DescribeLogDirsResponseData> answer(DescribeLogDirsRequestData request, Call call) {
        return KafkaCore.run(core.bulkCalls(), () -> {
            DescribeLogDirsResult directory = new DescribeLogDirsResult().setLogDir(DIRECTORY);
            if (call.caller().may(Operation.DESCRIBE, Resource.CLUSTER)) {
                addDiskSizes(directory);
            }
            Map<String, Set<Integer>> requested = new HashMap<>();
            if (request.topics() != null) {
                request.topics()
                        .forEach(topic -> requested
                                .computeIfAbsent(topic.topic(), name -> new HashSet<>())
                                .addAll(topic.partitions()));
            }
            for (Topic topic : core.topics(call)) {
                Set<Integer> wanted = requested.get(topic.name());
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

    /** The sizes stay unknown if the file system does not report them. */
    private void addDiskSizes(DescribeLogDirsResult directory) {
        try {
            FileStore disk = Files.getFileStore(core.config().dataDirectory());
            directory.setTotalBytes(disk.getTotalSpace()).setUsableBytes(disk.getUsableSpace());
        } catch (IOException e) {
            LOG.debug("Failed to read the size of the data directory's file system", e);
        }
    }

    /** @param wanted null: all partitions */
    private List<DescribeLogDirsPartition> partitions(Topic topic, @Nullable Set<Integer> wanted) {
        List<DescribeLogDirsPartition> found = new ArrayList<>();
        for (int number = 0; number < topic.partitions().size(); number++) {
            Long bytes = wanted == null || wanted.contains(number)
                    ? localBytes(topic.partitions().get(number).shard(), new PartitionId(topic.id(), number))
                    : null;
            if (bytes != null) {
                found.add(
                        new DescribeLogDirsPartition().setPartitionIndex(number).setPartitionSize(bytes));
            }
        }
        return found;
    }

    private @Nullable Long localBytes(int shard, PartitionId partition) {
        Shard replica = core.core().partitions().replica(shard);
        try {
            PartitionStatus status = replica == null ? null : replica.partition(partition);
            return replica == null || status == null
                    ? null
                    : Math.max(0, status.bytes() - replica.blockIndex().offloadedBytes(status.handle()));
        } catch (FaultException e) {
            return null; // the replica is out of service
        }
    }
}
