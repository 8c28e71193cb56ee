package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.testing.FullStage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeProducersOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.DelegationTokenDisabledException;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.LogDirNotFoundException;
import org.apache.kafka.common.errors.NoReassignmentInProgressException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/** Tools that reconcile a cluster with a declaration get the state that they request, or a reason. */
@FullStage
final class PlacementRequestsTest {
    @Test
    void acceptsOnlyTheCurrentPlacement(@Shared TestBroker shared, @UniqueName String name) throws Exception {
        TopicPartition partition = new TopicPartition(name, 0);
        try (Admin admin = Admin.create(shared.kafkaConfig())) {
            admin.createTopics(List.of(new NewTopic(name, 1, (short) 1))).all().get();

            reassign(admin, partition, 1).get();
            assertThatThrownBy(reassign(admin, partition, 1, 2)::get)
                    .hasCauseInstanceOf(InvalidReplicationFactorException.class)
                    .hasMessageContaining("replication factor, which is 1");
            assertThatThrownBy(reassign(admin, partition, 2)::get)
                    .hasCauseInstanceOf(InvalidReplicaAssignmentException.class);
            assertThatThrownBy(reassign(admin, new TopicPartition(name, 1), 1)::get)
                    .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
            assertThatThrownBy(admin.alterPartitionReassignments(Map.of(partition, Optional.empty()))
                            .all()::get)
                    .hasCauseInstanceOf(NoReassignmentInProgressException.class);

            for (ElectionType type : ElectionType.values()) {
                assertThat(admin.electLeaders(type, Set.of(partition))
                                .partitions()
                                .get()
                                .get(partition))
                        .containsInstanceOf(ElectionNotNeededException.class);
                assertThat(admin.electLeaders(type, null).partitions().get()).isEmpty();
            }

            var replica = new TopicPartitionReplica(name, 0, 1);
            admin.alterReplicaLogDirs(Map.of(replica, "data")).all().get();
            assertThatThrownBy(
                            admin.alterReplicaLogDirs(Map.of(replica, "/other")).all()::get)
                    .hasCauseInstanceOf(LogDirNotFoundException.class);
        }
    }

    private static Future<Void> reassign(Admin admin, TopicPartition partition, Integer... brokers) {
        return admin.alterPartitionReassignments(
                        Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(brokers)))))
                .all();
    }

    @Test
    void aThrottleCanBeClearedButNotSet(@Shared TestBroker shared) throws Exception {
        try (Admin admin = Admin.create(shared.kafkaConfig())) {
            for (String broker : List.of("1", "")) {
                throttle(admin, broker, AlterConfigOp.OpType.DELETE).get();
                assertThatThrownBy(throttle(admin, broker, AlterConfigOp.OpType.SET)::get)
                        .hasCauseInstanceOf(InvalidRequestException.class);
            }
        }
    }

    private static Future<Void> throttle(Admin admin, String broker, AlterConfigOp.OpType operation) {
        var change = new AlterConfigOp(new ConfigEntry("leader.replication.throttled.rate", "1000"), operation);
        return admin.incrementalAlterConfigs(
                        Map.of(new ConfigResource(ConfigResource.Type.BROKER, broker), List.of(change)))
                .all();
    }

    @Test
    void delegationTokensAreDisabled(@Shared TestBroker shared) {
        try (Admin admin = Admin.create(shared.kafkaConfig())) {
            assertThatThrownBy(admin.createDelegationToken().delegationToken()::get)
                    .hasCauseInstanceOf(DelegationTokenDisabledException.class);
        }
    }

    @Test
    void aCreatedTopicHasNoErrorMessage(@Shared TestBroker shared, @UniqueName String name) throws Exception {
        try (var connection = new GroupConnection(shared)) {
            var response = (CreateTopicsResponseData) connection.ask(
                    3,
                    Requests.request(
                            ApiKeys.CREATE_TOPICS.id,
                            "{topics: [{name: '" + name + "', numPartitions: 1, replicationFactor: 1}]}"));
            assertThat(response.topics().iterator().next().errorMessage()).isNull();
        }
    }

    @Test
    void everyReplicaDescribesProducersAndKeepsItsPlace(@Shared TestCluster cluster, @UniqueName String name)
            throws Exception {
        cluster.createTopic(1, name, 1);
        TopicPartition partition = new TopicPartition(name, 0);
        var clients = new TransactionClients(cluster.broker(1).kafkaConfig());
        try (Admin admin = Admin.create(clients.config());
                var open = clients.producer(name, 600_000)) {
            TransactionClients.begin(open, name, "open");
            for (int broker : cluster.ids()) {
                // A follower applies the write after its leader.
                await().until(() -> admin
                        .describeProducers(List.of(partition), new DescribeProducersOptions().brokerId(broker))
                        .partitionResult(partition)
                        .get()
                        .activeProducers()
                        .stream()
                        .anyMatch(one -> one.currentTransactionStartOffset().isPresent()));
            }
            assertThatThrownBy(reassign(admin, partition, 1, 2)::get)
                    .hasMessageContaining("replication factor, which is 3");
        }
    }
}
