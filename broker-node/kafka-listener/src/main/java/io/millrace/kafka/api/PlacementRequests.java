package io.millrace.kafka.api;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.RefusalException;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.replication.state.PartitionId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirPartitionResult;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirTopicResult;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.jspecify.annotations.Nullable;

/**
 * Answers requests that choose the replicas, the leader or the directory of partitions. The cluster makes these choices
 * itself, so a request for the current state succeeds, and any other is rejected with the reason. Nothing is changed.
 * Without these APIs, Terraform's provider would delete and recreate a topic to change its replication factor.
 */
record PlacementRequests(KafkaCore core) {
    private static final byte PREFERRED_ELECTION = 0;
    private static final byte UNCLEAN_ELECTION = 1;

    /** The result for one partition. */
    private record Verdict(short error, @Nullable String message) {
        static final Verdict DONE = new Verdict(KafkaError.NONE, null);
        static final Verdict NOT_AUTHORIZED = new Verdict(
                KafkaError.CLUSTER_AUTHORIZATION_FAILED, "The user is not authorized to alter the cluster.");
    }

    /** Decides about the partitions of one request. */
    private record Judge(KafkaCore core, Call call, boolean isAuthorized) {
        Verdict decide(String name, int number, Function<Found, Verdict> rule) {
            if (!isAuthorized) {
                return Verdict.NOT_AUTHORIZED;
            }
            try {
                Topic topic = core.liveTopic(call, name);
                return rule.apply(new Found(Partitions.idOf(topic, number), Partitions.shardOf(topic, number)));
            } catch (FaultException e) {
                RefusalException refusal = RefusalException.of(name, e.fault());
                return new Verdict(refusal.error(), refusal.getMessage());
            }
        }

        short error() {
            return isAuthorized ? KafkaError.NONE : KafkaError.CLUSTER_AUTHORIZATION_FAILED;
        }
    }

    /** An existing partition. */
    private record Found(PartitionId id, int shard) {}

    private <T> CompletableFuture<T> answer(Call call, Function<Judge, T> respond) {
        Judge judge = new Judge(core, call, call.caller().mayOrReport(Operation.ALTER, Resource.CLUSTER));
        return KafkaCore.run(core.bulkCalls(), () -> respond.apply(judge));
    }

    CompletableFuture<AlterPartitionReassignmentsResponseData> reassign(
            AlterPartitionReassignmentsRequestData request, Call call) {
        return answer(call, judge -> {
            Predicate<PartitionId> isMoving = new ListPartitionReassignments(core).moving();
            var response = new AlterPartitionReassignmentsResponseData()
                    .setAllowReplicationFactorChange(request.allowReplicationFactorChange())
                    .setErrorCode(judge.error())
                    .setErrorMessage(judge.isAuthorized() ? null : Verdict.NOT_AUTHORIZED.message());
            for (var topic : request.topics()) {
                var results = new ReassignableTopicResponse().setName(topic.name());
                response.responses().add(results);
                for (ReassignablePartition wanted : topic.partitions()) {
                    Verdict verdict = judge.decide(
                            topic.name(),
                            wanted.partitionIndex(),
                            found -> wanted.replicas() == null
                                    ? cancellation(isMoving.test(found.id()))
                                    : reassignment(core.replicas(found.shard()), wanted.replicas()));
                    results.partitions()
                            .add(new ReassignablePartitionResponse()
                                    .setPartitionIndex(wanted.partitionIndex())
                                    .setErrorCode(verdict.error())
                                    .setErrorMessage(verdict.message()));
                }
            }
            return response;
        });
    }

    private Verdict reassignment(List<Integer> current, List<Integer> wanted) {
        if (wanted.equals(current)) {
            return Verdict.DONE;
        }
        int factor = core.image().replication();
        return wanted.size() != factor
                ? new Verdict(
                        KafkaError.INVALID_REPLICATION_FACTOR,
                        "All topics have the cluster's replication factor, which is " + factor
                                + ". Declare the topic with the factor " + factor + ".")
                : new Verdict(
                        KafkaError.INVALID_REPLICA_ASSIGNMENT,
                        "The cluster places the " + factor + " replica(s) itself, and has chosen the brokers " + current
                                + ". To move a partition, use: millrace topic move");
    }

    private static Verdict cancellation(boolean isMoving) {
        return isMoving
                ? new Verdict(
                        KafkaError.INVALID_REQUEST,
                        "Kafka's tools cannot cancel this reassignment. For its progress, run: millrace cluster balance")
                : new Verdict(KafkaError.NO_REASSIGNMENT_IN_PROGRESS, "The partition is not being reassigned.");
    }

    /** As in Kafka, the response to a request for all partitions omits those that need no election. */
    CompletableFuture<ElectLeadersResponseData> elect(ElectLeadersRequestData request, Call call) {
        return answer(call, judge -> {
            Stream<ReplicaElectionResult> results;
            if (request.topicPartitions() != null) {
                results = request.topicPartitions().stream()
                        .map(topic -> elections(judge, request, topic.topic(), topic.partitions().stream()));
            } else {
                results = core.topics(call).stream()
                        .filter(topic -> judge.isAuthorized()
                                && topic.state() == Topic.State.LIVE
                                && call.caller().may(Operation.DESCRIBE, Resource.topic(topic.name())))
                        .map(topic -> elections(
                                judge,
                                request,
                                topic.name(),
                                IntStream.range(0, topic.partitions().size()).boxed()))
                        .filter(topic -> !topic.partitionResult().isEmpty());
            }
            // Version 0 has errors only for partitions.
            return new ElectLeadersResponseData()
                    .setErrorCode(call.version() == 0 ? KafkaError.NONE : judge.error())
                    .setReplicaElectionResults(results.toList());
        });
    }

    private ReplicaElectionResult elections(
            Judge judge, ElectLeadersRequestData request, String topic, Stream<Integer> numbers) {
        return new ReplicaElectionResult()
                .setTopic(topic)
                .setPartitionResult(numbers.map(number -> {
                            Verdict verdict = judge.decide(
                                    topic, number, found -> election(request.electionType(), found.shard()));
                            return new PartitionResult()
                                    .setPartitionId(number)
                                    .setErrorCode(verdict.error())
                                    .setErrorMessage(verdict.message());
                        })
                        .filter(one ->
                                request.topicPartitions() != null || one.errorCode() != KafkaError.ELECTION_NOT_NEEDED)
                        .toList());
    }

    private Verdict election(byte type, int shard) {
        int leader = core.leader(shard);
        Verdict notNeeded = new Verdict(KafkaError.ELECTION_NOT_NEEDED, null);
        return switch (type) {
            case PREFERRED_ELECTION ->
                core.replicas(shard).indexOf(leader) == 0
                        ? notNeeded
                        : new Verdict(
                                KafkaError.PREFERRED_LEADER_NOT_AVAILABLE,
                                "The cluster balances its leaders itself, whatever the order of the replicas.");
            case UNCLEAN_ELECTION ->
                leader != KafkaCore.NONE
                        ? notNeeded
                        : new Verdict(
                                KafkaError.ELIGIBLE_LEADERS_NOT_AVAILABLE,
                                "Only a majority of the replicas can elect a leader. See: millrace cluster status");
            default -> new Verdict(KafkaError.INVALID_REQUEST, "Unknown election type " + type + ".");
        };
    }

    CompletableFuture<AlterReplicaLogDirsResponseData> moveToDirectory(
            AlterReplicaLogDirsRequestData request, Call call) {
        return answer(call, judge -> {
            var response = new AlterReplicaLogDirsResponseData();
            for (var directory : request.dirs()) {
                for (var topic : directory.topics()) {
                    var results = new AlterReplicaLogDirTopicResult().setTopicName(topic.name());
                    response.results().add(results);
                    for (int number : topic.partitions()) {
                        Verdict verdict =
                                judge.decide(topic.name(), number, found -> directory(directory.path(), found.shard()));
                        results.partitions()
                                .add(new AlterReplicaLogDirPartitionResult()
                                        .setPartitionIndex(number)
                                        .setErrorCode(verdict.error()));
                    }
                }
            }
            return response;
        });
    }

    private Verdict directory(String path, int shard) {
        if (!path.equals(DescribeLogDirs.DIRECTORY)) {
            return new Verdict(KafkaError.LOG_DIR_NOT_FOUND, null);
        }
        return core.replicas(shard).contains(core.config().cluster().brokerId())
                ? Verdict.DONE
                : new Verdict(KafkaError.REPLICA_NOT_AVAILABLE, null);
    }
}
