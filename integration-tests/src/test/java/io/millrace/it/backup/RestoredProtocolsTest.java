package io.millrace.it.backup;

import static io.millrace.it.backup.BackupSteps.EVENTUALLY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Queues.Redrive;
import io.millrace.client.admin.Backups;
import io.millrace.client.admin.Restore;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.testing.DiskUse;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kafka and AMQP clients continue in a restored cluster. */
@FullStage
@Timeout(300)
class RestoredProtocolsTest {
    private static final String TOPIC = "orders";
    private static final Duration POLL = Duration.ofMillis(100);

    @Test
    void groupsTransactionsAndQueuesContinue(@TempDir Path directory) throws Exception {
        String[] settings = settings(directory);
        try (TestBroker broker = TestBroker.start(directory.resolve("lost"), settings);
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
                KafkaProducer<String, String> producer = producer(broker);
                Connection amqp = amqp(broker)) {
            client.admin().createTopic(NewTopic.of(TOPIC, 1));
            startShareGroupAtTheBeginning(broker);
            producer.initTransactions();
            commit(producer, "consumed");
            assertEachGroupReads(broker, "consumed");
            commit(producer, "waiting");
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(TOPIC, "open")).get();
            Channel channel = amqp.createChannel();
            channel.exchangeDeclare("events", "direct", true);
            channel.queueDeclare("mail", true, false, false, Map.of());
            channel.queueBind("mail", "events", "key");
            publish(channel, "acked");
            publish(channel, "ready");
            assertThat(get(channel, "mail")).isEqualTo("acked");
            EVENTUALLY.until(
                    () -> client.queues().describe("mail").partitions().get(0).acked() == 1);
            BackupSteps.awaitBackups(client).create();
        }

        try (TestBroker broker = TestBroker.start(directory.resolve("new"), settings);
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
                KafkaProducer<String, String> producer = producer(broker);
                Connection amqp = amqp(broker)) {
            BackupSteps.restore(BackupSteps.awaitBackups(client), Restore.cluster());

            producer.initTransactions();
            commit(producer, "new");
            assertEachGroupReads(broker, "waiting", "new");
            Channel channel = amqp.createChannel();
            publish(channel, "new");
            assertThat(List.of(get(channel, "mail"), get(channel, "mail"))).containsExactly("ready", "new");
        }
    }

    @Test
    void aPurgedQueueIsRestoredBesideItselfAndSurvivesARestart(@TempDir Path directory) throws Exception {
        String keptTopic;
        String[] settings = settings(directory);
        try (TestBroker broker = TestBroker.start(directory.resolve("data"), settings);
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
                Connection amqp = amqp(broker)) {
            Channel channel = amqp.createChannel();
            channel.exchangeDeclare("events", "direct", true);
            Map<String, Object> arguments = Map.of(
                    "x-message-ttl",
                    600_000,
                    "x-expires",
                    600_000,
                    "x-max-length",
                    5,
                    "x-dead-letter-exchange",
                    "events");
            channel.queueDeclare("mail", true, true, true, arguments);
            channel.queueBind("mail", "events", "key");
            publish(channel, "purged");
            Backups backups = BackupSteps.awaitBackups(client);
            backups.create();
            channel.queuePurge("mail");

            String topic = client.queues().describe("mail").queue().topic();
            BackupSteps.restore(backups, Restore.topic(topic, "with-queue"));
            BackupSteps.restore(backups, Restore.topic(topic, "without-queue"));
            client.queues().delete("mail-restored-2", true);
            channel.queueDelete("mail");
            BackupSteps.restore(backups, Restore.topic(topic, "own-name"));

            channel.queueDeclare("never-restored", true, false, false, Map.of());
            keptTopic = client.queues().describe("never-restored").queue().topic();
            client.queues().delete("never-restored", true);
        }
        try (TestBroker broker = TestBroker.start(directory.resolve("data"), settings);
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
                Connection amqp = amqp(broker)) {
            Channel channel = amqp.createChannel();
            // This declaration fails unless the copy is a durable queue without arguments.
            channel.queueDeclare("mail-restored", true, false, false, Map.of());
            GetResponse rejected = EVENTUALLY.until(() -> channel.basicGet("mail-restored", false), Objects::nonNull);
            channel.basicReject(rejected.getEnvelope().getDeliveryTag(), false);
            await().during(Duration.ofSeconds(2))
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> client.queues().dead("mail-restored", 10).size() == 1);
            client.queues().redrive("mail-restored", Redrive.ALL);
            assertThat(get(channel, "mail-restored")).isEqualTo("purged");
            assertThat(get(channel, "mail")).as("its exclusive owner is gone").isEqualTo("purged");
            assertThat(client.admin().describeTopic(keptTopic).partitions()).hasSize(1);
            assertThat(client.admin()
                            .describeTopic("without-queue")
                            .partitions()
                            .get(0)
                            .logEnd())
                    .isOne();
        }
    }

    @Test
    void aMessageThatWasUnreadableIsNotDiscardedAfterItsRepair(@TempDir Path directory) throws Exception {
        String[] settings = settings(directory);
        Path data = directory.resolve("data");
        try (TestBroker broker = TestBroker.start(data, settings);
                Connection amqp = amqp(broker)) {
            Channel channel = amqp.createChannel();
            channel.exchangeDeclare("events", "direct", true);
            channel.queueDeclare("mail", true, false, false, Map.of("x-dead-letter-exchange", "amq.fanout"));
            channel.queueBind("mail", "events", "key");
            for (String body : List.of("intact-body", "second", "third")) {
                publish(channel, body);
            }
        }
        replaceInSegments(data, "intact-body", "broken-body");
        try (TestBroker broker = TestBroker.start(data, settings);
                Connection amqp = amqp(broker);
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort())) {
            assertThat(get(amqp.createChannel(), "mail")).isEqualTo("second");
            EVENTUALLY.until(
                    () -> client.queues().describe("mail").partitions().get(0),
                    mail -> mail.dead() == 1 && mail.acked() == 1);
        }
        replaceInSegments(data, "broken-body", "intact-body");
        try (TestBroker broker = TestBroker.start(data, settings);
                Connection amqp = amqp(broker);
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort())) {
            Channel channel = amqp.createChannel();
            GetResponse third = EVENTUALLY.until(() -> channel.basicGet("mail", false), Objects::nonNull);
            channel.basicReject(third.getEnvelope().getDeliveryTag(), false);
            // The pass that discards the rejected message has also seen the repaired one.
            EVENTUALLY.until(
                    () -> client.queues().describe("mail").partitions().get(0),
                    mail -> mail.pending() == 0 && mail.dead() < 2);
            assertThat(client.queues().dead("mail", 10))
                    .extracting(dead -> dead.message().offset())
                    .contains(0L);

            client.queues().redrive("mail", Redrive.ALL);

            GetResponse repaired = EVENTUALLY.until(() -> channel.basicGet("mail", false), Objects::nonNull);
            assertThat(new String(repaired.getBody(), UTF_8)).isEqualTo("intact-body");
            channel.basicReject(repaired.getEnvelope().getDeliveryTag(), false);
            EVENTUALLY.until(
                    () -> client.queues().describe("mail").partitions().get(0),
                    mail -> mail.pending() == 0 && mail.dead() == 0);
        }
    }

    private static void replaceInSegments(Path data, String text, String replacement) throws IOException {
        for (Path file : DiskUse.files(data, any -> true)) {
            if (file.toString().endsWith(".seg")) {
                Files.writeString(
                        file,
                        Files.readString(file, StandardCharsets.ISO_8859_1).replace(text, replacement),
                        StandardCharsets.ISO_8859_1);
            }
        }
    }

    @Test
    void aSkippedAbortMarkerHidesNoLaterRecord(@TempDir Path directory) throws Exception {
        try (TestBroker broker = TestBroker.start(directory.resolve("data"), settings(directory));
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
                KafkaProducer<String, String> producer = producer(broker)) {
            Backups backups = BackupSteps.awaitBackups(client);
            client.admin().createTopic(NewTopic.of(TOPIC, 1));
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(TOPIC, "aborted")).get();
            backups.create();
            producer.abortTransaction();
            EVENTUALLY.until(() ->
                    client.admin().describeTopic(TOPIC).partitions().get(0).logEnd() == 2);
            backups.create();
            commit(producer, "committed");
            Repository repository = new Repository(
                    new DirectoryStore(directory.resolve("store")),
                    backups.create().repository());
            repository.delete(repository.packs().toList().get(1).key());
            Restore copy = Restore.topic(TOPIC, "copy").skippingDamaged();
            assertThat(backups.plan(copy).damage()).hasSize(1);

            BackupSteps.restore(backups, copy);

            Map<String, Object> config = kafka(broker);
            config.put("isolation.level", "read_committed");
            try (KafkaConsumer<String, String> consumer =
                    new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
                consumer.assign(List.of(new TopicPartition("copy", 0)));
                // A response has both blocks only if an earlier read has loaded them.
                for (int pass = 0; pass < 3; pass++) {
                    consumer.seekToBeginning(consumer.assignment());
                    assertThat(read(() -> consumer.poll(POLL), 1)).containsExactly("committed");
                }
            }
        }
    }

    private static String[] settings(Path directory) throws IOException {
        return new String[] {
            "object-store.url=" + Files.createDirectory(directory.resolve("store")),
            "backup.interval=1d",
            "kafka.port=0",
            "amqp.port=0"
        };
    }

    @Test
    void aLocalRetentionIsKeptAlsoBeforeTheStoreWorks(@TempDir Path directory) throws Exception {
        try (TestBroker broker = TestBroker.start(
                        directory.resolve("data"), "object-store.url=" + directory.resolve("absent"), "kafka.port=0");
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
                Admin admin = Admin.create(kafka(broker))) {
            var topic = new org.apache.kafka.clients.admin.NewTopic(TOPIC, 1, (short) 1);
            admin.createTopics(List.of(topic.configs(Map.of("local.retention.ms", "5000"))))
                    .all()
                    .get();

            assertThat(client.admin().describeTopic(TOPIC).config()).containsEntry("local.retention.millis", "5000");
        }
    }

    private static void assertEachGroupReads(TestBroker broker, String... values) {
        for (String protocol : List.of("classic", "consumer")) {
            Map<String, Object> config = kafka(broker);
            config.putAll(Map.of(
                    "group.id",
                    protocol,
                    "group.protocol",
                    protocol,
                    "auto.offset.reset",
                    "earliest",
                    "isolation.level",
                    "read_committed"));
            try (KafkaConsumer<String, String> consumer =
                    new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of(TOPIC));
                assertThat(read(() -> consumer.poll(POLL), values.length))
                        .as(protocol)
                        .containsExactly(values);
                consumer.commitSync();
            }
        }
        Map<String, Object> config = kafka(broker);
        config.put("group.id", "share");
        try (KafkaShareConsumer<String, String> consumer =
                new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(TOPIC));
            assertThat(read(() -> consumer.poll(POLL), values.length))
                    .as("share")
                    .containsExactly(values);
            consumer.commitSync();
        }
    }

    private static List<String> read(Supplier<ConsumerRecords<String, String>> poll, int count) {
        List<String> values = new ArrayList<>();
        EVENTUALLY.atMost(Duration.ofSeconds(90)).until(() -> {
            poll.get().forEach(one -> values.add(one.value()));
            return values.size() >= count;
        });
        return values;
    }

    private static void startShareGroupAtTheBeginning(TestBroker broker) throws Exception {
        AlterConfigOp earliest =
                new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
        try (Admin admin = Admin.create(kafka(broker))) {
            admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.GROUP, "share"), List.of(earliest)))
                    .all()
                    .get();
        }
    }

    private static void commit(KafkaProducer<String, String> producer, String value) throws Exception {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(TOPIC, value)).get();
        producer.commitTransaction();
    }

    private static KafkaProducer<String, String> producer(TestBroker broker) {
        Map<String, Object> config = kafka(broker);
        config.put("transactional.id", "writer");
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    private static Map<String, Object> kafka(TestBroker broker) {
        return new HashMap<>(Map.of("bootstrap.servers", "127.0.0.1:" + broker.port("kafka")));
    }

    private static Connection amqp(TestBroker broker) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(broker.port("amqp"));
        return factory.newConnection();
    }

    private static void publish(Channel channel, String value) throws Exception {
        channel.confirmSelect();
        channel.basicPublish("events", "key", null, value.getBytes(UTF_8));
        channel.waitForConfirmsOrDie(60_000);
    }

    private static String get(Channel channel, String queue) {
        GetResponse message =
                EVENTUALLY.atMost(Duration.ofSeconds(90)).until(() -> channel.basicGet(queue, true), Objects::nonNull);
        return new String(message.getBody(), UTF_8);
    }
}
