package io.millrace.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.TopicPartition;
import io.millrace.error.ErrorCode;
import io.millrace.it.cluster.Credentials;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.testing.Nightly;
import io.millrace.testing.Prerequisites;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A broker is cut from the leader of the metadata, but keeps a majority for its shard with the third broker. */
@Nightly
@Timeout(600)
class RevocationDuringCutIT {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final String TOPIC = "orders";

    @Test
    void theCutBrokerStopsServingAndADeletedUserLosesItsAccess(@TempDir Path directory) throws Exception {
        try (ForkedCluster cluster = ForkedCluster.in(directory)
                .secured()
                .withAmqp()
                .settings("storage.shards=2")
                .start()) {
            Prerequisites.require(cluster.network().hasFaults(), "Network namespaces need root and the ip command");
            cluster.awaitLeadersInPlace();
            cluster.createTopic(NewTopic.of(TOPIC, 2));
            int leader = cluster.awaitDescription().shards().get(0).leader();
            int partition = cluster.leader(TOPIC, 0) == leader ? 1 : 0;
            int cut = cluster.leader(TOPIC, partition);
            assertThat(cut).isPositive().isNotEqualTo(leader);
            ProducerRecord record = ProducerRecord.of(TOPIC, new byte[1]).toPartition(partition);

            try (MillraceClient operator =
                    connect(cluster, leader, cluster.credentials().token())) {
                String eve = createUser(operator, "eve");
                try (MillraceClient client = connect(cluster, cut, eve);
                        Producer producer = client.newProducer()) {
                    var _ = producer.send(record).join();
                    Connection amqp = amqp(cluster, cut, "eve", eve);

                    cluster.network().cut(cut, leader);
                    cluster.network().cut(leader, cut);
                    operator.access().deleteUser("eve");

                    await("the AMQP connection is closed").atMost(LIMIT).until(() -> !amqp.isOpen());
                    await("only the cut broker leaves the load balancer")
                            .atMost(LIMIT)
                            .until(() -> notServing(cluster), List.of(cut)::equals);
                    assertThatThrownBy(() -> amqp(cluster, cut, "eve", eve).close())
                            .isInstanceOf(IOException.class)
                            .isNotInstanceOf(AuthenticationFailureException.class);
                    // A leader reports a topic as unknown if its ID is used without the right to describe it.
                    assertThatThrownBy(() -> producer.send(record).join())
                            .cause()
                            .isInstanceOfSatisfying(
                                    MillraceException.class,
                                    e -> assertThat(e.code()).isIn(ErrorCode.NOT_AUTHORIZED, ErrorCode.UNKNOWN_TOPIC));
                    assertThatExceptionOfType(MillraceException.class)
                            .isThrownBy(() ->
                                    client.admin().eraseRecord(new TopicPartition(TOPIC, partition), 0, progress -> {}))
                            .withMessageContaining("cannot verify the credentials");
                }
                try (MillraceClient client = connect(cluster, cut, createUser(operator, "ann"))) {
                    assertThatExceptionOfType(MillraceException.class)
                            .as("a user that the cut broker does not know")
                            .isThrownBy(() -> client.access().whoAmI())
                            .matches(MillraceException::isRetryable);
                }
            }

            cluster.repair();
            cluster.awaitReady(cut);
            await("all brokers serve").atMost(LIMIT).until(() -> notServing(cluster), List::isEmpty);
            amqp(cluster, cut, Credentials.USER, cluster.credentials().token()).close();
        }
    }

    private static List<Integer> notServing(ForkedCluster cluster) {
        return cluster.ids().stream()
                .filter(id -> cluster.get(id, "/readyz?serving").statusCode() != 200)
                .toList();
    }

    /** Returns the token of a new administrator. */
    private static String createUser(MillraceClient operator, String name) {
        var _ = operator.access().createUser(name, null, List.of(), true);
        return operator.access().createToken(name, "", Duration.ofDays(1)).token();
    }

    /** The client uses only this broker. */
    private static MillraceClient connect(ForkedCluster cluster, int broker, String token) {
        return Millrace.connect(cluster.credentials()
                .login(ClientConfig.builder()
                        .bootstrap(cluster.bootstrap(broker))
                        .forward(true))
                .token(token)
                .requestTimeout(Duration.ofSeconds(10))
                .build());
    }

    private static Connection amqp(ForkedCluster cluster, int broker, String user, String token) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.useSslProtocol(cluster.credentials().sslContext());
        factory.setHost(cluster.host(broker));
        factory.setPort(cluster.amqpPort(broker));
        factory.setUsername(user);
        factory.setPassword(token);
        factory.setAutomaticRecoveryEnabled(false);
        factory.setHandshakeTimeout(60_000);
        return factory.newConnection();
    }
}
