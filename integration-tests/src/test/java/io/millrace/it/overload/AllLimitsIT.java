package io.millrace.it.overload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.io.Closer;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.Schemas;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.MetricsPage;
import io.millrace.it.overload.AmqpLoad.Client;
import io.millrace.testing.Nightly;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Clients fill the memory limits of a broker with the default heap, one after the other, and keep what they got. Then
 * other clients flood all ports. The broker refuses with the errors of each protocol, and keeps serving small requests.
 */
@Nightly
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class AllLimitsIT {
    private static final String USER = "guest";
    private static final int UNACKED_MESSAGES = 300_000;
    private static final int PARTITIONS = 1_000;
    private static final int QUEUES = 46;
    private static final int FLOODING_CLIENTS = 100;
    private static final Duration FLOOD = Duration.ofSeconds(20);

    private final Closer held = Closer.create();
    private final long beginNanos = System.nanoTime();
    private ForkedBroker broker;
    private LoadTarget amqp;

    @BeforeEach
    void start(@TempDir Path directory) {
        broker = ForkedBroker.in(directory)
                .heap("1g")
                .with("--set=kafka.port=0", "--set=amqp.port=0", "--set=kafka.group-initial-delay=0ms")
                .start();
        amqp = LoadTarget.open(broker.port("amqpPort"));
    }

    @AfterEach
    void stop() throws IOException {
        try {
            held.close();
        } finally {
            broker.close();
        }
    }

    @Test
    void aBrokerSurvivesWhenAllItsLimitsAreFull() throws Exception {
        try {
            GrpcLoad.prepare(LoadTarget.open(broker.port("grpcPort")));
            AmqpLoad.prepare(amqp, USER);
            report("the start");
            fillUnackedMessages();
            report("unacked messages");
            fillSchemas();
            report("schemas");
            fillSessions();
            report("channels and consumers");
            fillTransactions();
            report("transactions");
            fillGroups();
            report("group members");
            fillFeeds();
            report("feeds");
            flood();
            assertThat(Files.readString(broker.log())).contains("full after a collection");
        } finally {
            Files.readAllLines(broker.log()).stream()
                    .filter(line -> line.contains("The heap "))
                    .forEach(System.out::println);
            assertThat(Files.readAllLines(broker.log())).noneMatch(line -> line.contains("OutOfMemory"));
            assertThat(broker.process().isAlive()).as("the broker runs").isTrue();
        }
    }

    private void fillUnackedMessages() throws IOException {
        try (Client client = new Client(amqp, USER)) {
            client.call(new AmqpFrames().declare("unacked", UNACKED_MESSAGES), Client.DECLARE_OK);
            for (int sent = 0; sent < UNACKED_MESSAGES; sent += 10_000) {
                client.call(
                        new AmqpFrames()
                                .repeat(10_000, frames -> frames.publish("unacked", 1))
                                .qos(0),
                        Client.QOS_OK);
            }
        }
        byte[] consume = AmqpLoad.login(amqp, USER).consume("unacked").bytes();
        LoadClients consumers = new LoadClients(amqp, null, 4, Duration.ofMinutes(15), (socket, number) -> {
            LoadClients.send(socket, Unpooled.wrappedBuffer(consume));
        });
        held.register(consumers::close);
        soon().until(() -> metrics().sum("millrace_amqp_state_bytes") > 85 << 20);
    }

    private void fillFeeds() {
        MillraceClient client = connect("default");
        client.admin().createTopic(NewTopic.of("jobs", PARTITIONS));
        try (Producer producer = client.newProducer()) {
            for (int i = 0; i < 40 * PARTITIONS; i++) {
                var _ = producer.send(ProducerRecord.of("jobs", new byte[1]).toPartition(i / 40));
            }
        }
        CountDownLatch working = new CountDownLatch(QUEUES);
        for (int i = 0; i < QUEUES; i++) {
            client.queues().create("jobs-" + i, "jobs", true, QueueSettings.DEFAULT);
            var _ = client.work("jobs-" + i)
                    .concurrency(1)
                    .drainTimeout(Duration.ZERO)
                    .handle(message -> {
                        working.countDown();
                        new CountDownLatch(1).await();
                    });
        }
        soon().until(() ->
                working.getCount() == 0 && Files.readString(broker.log()).contains("take turns"));
    }

    /** The cache holds the registries of two full namespaces. */
    private void fillSchemas() {
        String documentation = "x".repeat(1_000_000);
        for (String namespace : List.of("first", "second")) {
            connect("default").namespaces().create(namespace);
            Schemas schemas = connect(namespace).schemas();
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 100; i++) {
                            String text = "{\"type\":\"record\",\"name\":\"R" + i + "\",\"doc\":\"" + documentation
                                    + "\",\"fields\":[]}";
                            var _ = schemas.register("s" + i, new Schemas.Source(Schemas.Type.AVRO, text, List.of()));
                        }
                    })
                    .isInstanceOf(MillraceException.class)
                    .hasMessageContaining("is limited to");
        }
    }

    private void fillSessions() throws IOException {
        open().call(new AmqpFrames().declare("empty", 1), Client.DECLARE_OK);
        AmqpFrames consumers = new AmqpFrames();
        for (int channel = 2; channel < 200; channel++) {
            consumers.open(channel).consume("empty");
        }
        consumers.qos(1);
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 200; i++) {
                        open().call(consumers, Client.QOS_OK);
                    }
                })
                .hasMessageContaining("RESOURCE_ERROR");
    }

    private void fillTransactions() {
        AmqpFrames uncommitted =
                new AmqpFrames().selectTransactions().publish("empty", 1 << 20).qos(1);
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 100; i++) {
                        open().call(uncommitted, Client.QOS_OK);
                    }
                })
                .hasMessageContaining("PRECONDITION_FAILED");
    }

    private void fillGroups() throws IOException {
        Socket socket = held.register(new Socket(InetAddress.getLoopbackAddress(), broker.port("kafkaPort")));
        socket.setSoTimeout(60_000);
        DataInputStream in = new DataInputStream(socket.getInputStream());
        Errors error = Errors.NONE;
        for (int i = 0; i < 200 && error == Errors.NONE; i++) {
            var join = KafkaLoad.join()
                    .setGroupId("group-" + i)
                    .setSessionTimeoutMs(600_000)
                    .setRebalanceTimeoutMs(600_000);
            socket.getOutputStream().write(ByteBufUtil.getBytes(KafkaLoad.frame(3, join)));
            // The error code follows the correlation ID and the throttle time.
            error = Errors.forCode(ByteBuffer.wrap(in.readNBytes(in.readInt())).getShort(8));
        }
        assertThat(error).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
    }

    private void flood() throws Exception {
        LoadTarget grpc = LoadTarget.open(broker.port("grpcPort"));
        LoadTarget kafka = LoadTarget.open(broker.port("kafkaPort"));
        Duration longest = FLOOD.plusMinutes(1);
        try (var grpcClient = new GrpcLoad.RoundTrip(grpc);
                var kafkaClient = new KafkaLoad.RoundTrip(kafka, USER);
                var amqpClient = new AmqpLoad.RoundTrip(amqp, USER);
                var _ = new GrpcLoad(grpc, FLOODING_CLIENTS, longest);
                var _ = new HttpLoad(LoadTarget.open(broker.httpPort()), FLOODING_CLIENTS, longest);
                var _ = new KafkaLoad(kafka, USER, FLOODING_CLIENTS, longest);
                var _ = new AmqpLoad(amqp, USER, FLOODING_CLIENTS, longest)) {
            long endNanos = System.nanoTime() + FLOOD.toNanos();
            soon().until(() -> {
                grpcClient.run();
                kafkaClient.run();
                amqpClient.run();
                return System.nanoTime() - endNanos > 0;
            });
        }
    }

    private Client open() throws IOException {
        Client client = new Client(amqp, USER);
        held.register(client::close);
        return client;
    }

    private MillraceClient connect(String namespace) {
        MillraceClient client = Millrace.connect(ClientConfig.builder()
                .bootstrap(broker.bootstrap())
                .namespace(namespace)
                .build());
        held.register(client::close);
        return client;
    }

    private ConditionFactory soon() {
        return await().atMost(Duration.ofMinutes(3))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(250))
                .failFast(() -> !broker.process().isAlive());
    }

    private MetricsPage metrics() {
        return MetricsPage.of("127.0.0.1", broker.httpPort());
    }

    private void report(String step) {
        MetricsPage page = metrics();
        System.out.printf(
                Locale.ROOT,
                "After %s at %d s: %.0f MiB of AMQP state, %.0f MiB of schemas, heap pressure %.0f%n",
                step,
                TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beginNanos),
                page.sum("millrace_amqp_state_bytes") / (1 << 20),
                page.sum("millrace_schema_cache_bytes") / (1 << 20),
                page.sum("millrace_heap_pressure"));
    }
}
