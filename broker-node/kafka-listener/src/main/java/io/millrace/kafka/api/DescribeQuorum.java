package io.millrace.kafka.api;

import com.google.common.util.concurrent.MoreExecutors;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.ops.ClusterHealth;
import io.millrace.broker.ops.MetadataQuorum;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.replication.ReplicaLag;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Listener;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Node;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;

/** Describes the metadata shard as Kafka's metadata quorum. An offset is a Raft index, and an epoch is a term. */
record DescribeQuorum(KafkaCore core, Executor queries) implements Api.Handler<DescribeQuorumRequestData> {
    private static final String TOPIC = "__cluster_metadata";
    private static final int FIRST_VERSION_WITH_NODES = 2;

    /** A query waits for a broker that is down, so these requests occupy one thread at most. */
    DescribeQuorum(KafkaCore core) {
        this(core, MoreExecutors.newSequentialExecutor(task -> core.bulkCalls().execute(task)));
    }

    @Override
    public CompletableFuture<DescribeQuorumResponseData> answer(DescribeQuorumRequestData request, Call call) {
        if (!call.caller().may(Operation.DESCRIBE, Resource.CLUSTER)) {
            return CompletableFuture.completedFuture(new DescribeQuorumResponseData()
                    .setErrorCode(KafkaError.CLUSTER_AUTHORIZATION_FAILED)
                    .setErrorMessage("Describing the quorum requires the describe permission on the cluster."));
        }
        return KafkaCore.run(
                queries,
                () -> isForMetadata(request)
                        ? describe(request, call)
                        : failed(request, KafkaError.UNKNOWN_TOPIC_OR_PARTITION));
    }

    private static boolean isForMetadata(DescribeQuorumRequestData request) {
        if (request.topics().size() != 1) {
            return false;
        }
        var topic = request.topics().get(0);
        return topic.topicName().equals(TOPIC)
                && topic.partitions().size() == 1
                && topic.partitions().get(0).partitionIndex() == 0;
    }

    private DescribeQuorumResponseData describe(DescribeQuorumRequestData request, Call call) {
        // The brokers respond at once, but the query may then wait a second for one that is down.
        long nowMillis = core.time().millis();
        long ownVersion = core.image().version();
        ClusterHealth.View view = core.health().look();
        Map<Integer, Long> versions = new HashMap<>();
        view.brokers()
                .forEach((broker, status) ->
                        versions.put(broker, status.whereabouts().version()));
        versions.replace(core.config().cluster().brokerId(), ownVersion);
        return MetadataQuorum.of(view, versions)
                .map(quorum -> response(quorum, nowMillis, call))
                .orElseGet(() -> failed(request, KafkaError.NOT_LEADER_OR_FOLLOWER));
    }

    private DescribeQuorumResponseData response(MetadataQuorum quorum, long nowMillis, Call call) {
        PartitionData partition = new PartitionData()
                .setErrorMessage(null)
                .setLeaderId(quorum.leader())
                .setLeaderEpoch(Math.toIntExact(quorum.term()))
                .setHighWatermark(quorum.commitIndex() + 1);
        quorum.voters().forEach(voter -> partition.currentVoters().add(state(voter, nowMillis)));
        quorum.observers().forEach(observer -> partition.observers().add(state(observer, nowMillis)));
        DescribeQuorumResponseData response = new DescribeQuorumResponseData()
                .setErrorMessage(null)
                .setTopics(List.of(new TopicData().setTopicName(TOPIC).setPartitions(List.of(partition))));
        if (call.version() >= FIRST_VERSION_WITH_NODES) {
            quorum.voters().stream()
                    .map(MetadataQuorum.Progress::broker)
                    .distinct()
                    .forEach(broker -> response.nodes().add(node(broker)));
        }
        return response;
    }

    private static ReplicaState state(MetadataQuorum.Progress replica, long nowMillis) {
        boolean isInSync = replica.lag().state() == ReplicaLag.State.IN_SYNC;
        boolean isMeasured = isInSync || (replica.lag().isOutOfSync() && replica.index() >= 0);
        long caughtUpMillis = nowMillis - replica.lag().millis();
        return new ReplicaState()
                .setReplicaId(replica.broker())
                .setLogEndOffset(replica.index() < 0 ? KafkaCore.NONE : replica.index() + 1)
                .setLastFetchTimestamp(isInSync ? caughtUpMillis : KafkaCore.NONE)
                .setLastCaughtUpTimestamp(isMeasured ? caughtUpMillis : KafkaCore.NONE);
    }

    private Node node(int broker) {
        Node node = new Node().setNodeId(broker);
        BrokerEntry entry = core.image().brokers().get(broker);
        Peer peer = entry == null ? null : entry.peer();
        if (peer != null) {
            node.listeners()
                    .add(new Listener().setName("RAFT").setHost(peer.host()).setPort(peer.raftPort()));
        }
        return node;
    }

    private static DescribeQuorumResponseData failed(DescribeQuorumRequestData request, short error) {
        DescribeQuorumResponseData response = new DescribeQuorumResponseData().setErrorMessage(null);
        for (var topic : request.topics()) {
            List<PartitionData> partitions = topic.partitions().stream()
                    .map(partition -> new PartitionData()
                            .setPartitionIndex(partition.partitionIndex())
                            .setErrorCode(error)
                            .setErrorMessage(null)
                            .setLeaderId(KafkaCore.NONE))
                    .toList();
            response.topics()
                    .add(new TopicData().setTopicName(topic.topicName()).setPartitions(partitions));
        }
        return response;
    }
}
