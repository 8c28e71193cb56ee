package io.millrace.it.membership;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCertificates;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.QueueSettings;
import io.millrace.client.TlsConfig;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.testing.FullStage;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.DescribeQueueRequest;
import io.millrace.v1.LoginRequest;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResult;
import io.millrace.v1.QueueServiceGrpc;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clients change the metadata through one broker, and use the change at once at a broker that receives it late. */
@FullStage
@Timeout(180)
final class DelayedMetadataTest {
    private static final long DELAY_MILLIS = 2_000;
    private static final String PASSWORD = SecuredBroker.PASSWORD;

    private interface Scenario {
        void run() throws Exception;
    }

    @Test
    void everyProtocolFindsANewTopicQueueBindingAndUserWithoutARetry(@TempDir Path directory) throws Exception {
        TestCertificates certificates = new TestCertificates();
        for (int id = 1; id <= 3; id++) {
            certificates.broker(directory.resolve("broker-" + id + "/tls"), id);
        }
        try (TestCluster cluster = TestCluster.start(directory, 3, "security=brokers", "kafka.port=0", "amqp.port=0");
                MillraceClient client = administrator(cluster, 2);
                Connection near = amqp(cluster.broker(2), "guest", "guest");
                Connection far = amqp(cluster.broker(3), "guest", "guest")) {
            TestBroker late = cluster.broker(3);
            client.admin().createTopic(NewTopic.of("jobs", 1));
            near.createChannel().queueDeclare("bound", true, false, false, null);

            whileDelayed(
                    late,
                    () -> {
                        client.admin().createTopic(NewTopic.of("native", 1));
                        assertThat(publish(late, "native")).noneMatch(PublishResult::hasError);
                    },
                    () -> {
                        try (var consumer = kafka(late, Map.of())) {
                            client.admin().createTopic(NewTopic.of("kafka", 2));
                            assertThat(consumer.partitionsFor("kafka")).hasSize(2);
                        }
                    },
                    () -> {
                        var _ = client.queues().create("jobs", "jobs", true, QueueSettings.DEFAULT);
                        assertThat(QueueServiceGrpc.newBlockingStub(late.forwardingChannel())
                                        .describeQueue(DescribeQueueRequest.newBuilder()
                                                .setQueue("jobs")
                                                .build()))
                                .isNotNull();
                    },
                    () -> {
                        near.createChannel().queueDeclare("declared", true, false, false, null);
                        assertThat(far.createChannel()
                                        .queueDeclarePassive("declared")
                                        .getQueue())
                                .isEqualTo("declared");
                    },
                    () -> publishThroughANewBinding(near.createChannel(), far.createChannel()),
                    () -> {
                        createUser(client, "ann");
                        LoginRequest login = LoginRequest.newBuilder()
                                .setUser("ann")
                                .setPassword(PASSWORD)
                                .build();
                        assertThat(AccessServiceGrpc.newBlockingStub(late.channel())
                                        .login(login)
                                        .getToken())
                                .isNotEmpty();
                    },
                    () -> {
                        createUser(client, "bob");
                        amqp(late, "bob", PASSWORD).close();
                    },
                    () -> {
                        try (var consumer = kafka(late, sasl("eve"))) {
                            createUser(client, "eve");
                            assertThat(consumer.partitionsFor("jobs")).hasSize(1);
                        }
                    });
        }
    }

    /** Runs the scenarios at the same time. A broker shows no new metadata while another thread has the lock of its view. */
    private static void whileDelayed(TestBroker late, Scenario... scenarios) {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<Boolean>> started;
            synchronized (late.internals().metadataView()) {
                started = List.of(scenarios).stream()
                        .<Callable<Boolean>>map(scenario -> () -> {
                            scenario.run();
                            return true;
                        })
                        .map(threads::submit)
                        .toList();
                Waits.pause(DELAY_MILLIS);
            }
            assertAll(started.stream().map(scenario -> scenario::get));
        } finally {
            threads.shutdownNow();
        }
    }

    private static void publishThroughANewBinding(Channel near, Channel far) throws Exception {
        far.confirmSelect();
        near.queueBind("bound", "amq.direct", "key");
        far.basicPublish("amq.direct", "key", null, "routed".getBytes(UTF_8));
        far.waitForConfirmsOrDie(Duration.ofMinutes(1).toMillis());
        assertThat(near.messageCount("bound"))
                .as("messages that the binding has routed")
                .isOne();
    }

    private static List<PublishResult> publish(TestBroker broker, String topic) {
        return ProduceServiceGrpc.newBlockingStub(broker.forwardingChannel())
                .publish(PublishRequest.newBuilder()
                        .setTopic(topic)
                        .addRecords(PublishRecord.getDefaultInstance())
                        .build())
                .getResultsList();
    }

    private static void createUser(MillraceClient client, String name) {
        var _ = client.access().createUser(name, PASSWORD, List.of(), true);
    }

    private static MillraceClient administrator(TestCluster cluster, int broker) {
        return Millrace.connect(ClientConfig.builder()
                .bootstrap("127.0.0.1:" + cluster.broker(broker).port("grpc"))
                .forward(true)
                .tls(TlsConfig.of(cluster.directory(broker).resolve("tls/ca.pem")))
                .token(SecuredBroker.adminToken(cluster.directory(broker)))
                .build());
    }

    private static Connection amqp(TestBroker broker, String user, String password) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(broker.port("amqp"));
        factory.setUsername(user);
        factory.setPassword(password);
        factory.setAutomaticRecoveryEnabled(false);
        factory.setHandshakeTimeout(60_000);
        return factory.newConnection();
    }

    /** The consumer connects at its first call, which goes to this broker. It retries no unknown topic and no login. */
    private static KafkaConsumer<String, String> kafka(TestBroker broker, Map<String, Object> login) {
        Map<String, Object> config = new HashMap<>(login);
        config.put("bootstrap.servers", "127.0.0.1:" + broker.port("kafka"));
        config.put("allow.auto.create.topics", false);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private static Map<String, Object> sasl(String user) {
        return Map.of(
                "security.protocol", "SASL_PLAINTEXT",
                "sasl.mechanism", "SCRAM-SHA-256",
                "sasl.jaas.config",
                        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"" + user
                                + "\" password=\"" + PASSWORD + "\";");
    }
}
