package io.millrace.it.offload;

import static io.millrace.it.offload.OffloadedTopic.FIRST_MILLIS;
import static io.millrace.it.offload.OffloadedTopic.eventually;
import static io.millrace.it.offload.OffloadedTopic.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.ImmutableList;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.PartitionDescription;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueSummary;
import io.millrace.client.QueueWorker;
import io.millrace.client.StartAt;
import io.millrace.client.Transactions;
import io.millrace.it.cluster.CliTool;
import io.millrace.testing.ByteSearch;
import io.millrace.testing.FullStage;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.ReadRequest;
import io.millrace.v1.SubscribeResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Records that are only in the object store, as the clients of each protocol see them. */
@Timeout(300)
@FullStage
final class OffloadedRecordsIT {
    @TempDir
    static Path directory;

    private static Path store;
    private static TestBroker broker;
    private static MillraceClient client;
    private static CliTool cli;

    @BeforeAll
    static void start() throws IOException {
        store = Files.createDirectory(directory.resolve("store"));
        broker = TestBroker.start(
                directory.resolve("data"),
                "object-store.url=" + store,
                "backup.interval=200ms",
                "storage.shards=1",
                "kafka.port=0",
                "amqp.port=0",
                "amqp.management-port=-1");
        String bootstrap = "127.0.0.1:" + broker.broker.grpcPort();
        client = Millrace.connect(bootstrap);
        cli = CliTool.in(Files.createDirectory(directory.resolve("home")), bootstrap);
    }

    @AfterAll
    static void stop() {
        client.close();
        broker.close();
    }

    @Test
    void consumersAndSearchesContinueFromOffloadedToLocalRecords() throws Exception {
        OffloadedTopic topic = create("replay");
        topic.write(0, 600, 10_000);
        topic.offload();
        topic.write(600, 610, 10);
        topic.awaitUploaded(broker);

        Instant time = Instant.ofEpochMilli(FIRST_MILLIS + 555);
        assertThat(client.admin()
                        .offsets(List.of(topic.partition()), StartAt.time(time))
                        .values())
                .singleElement()
                .satisfies(found -> assertThat(found.offset()).isEqualTo(555));
        assertThat(topic.read(0)).isEqualTo(topic.keys(0, 610));
        assertThat(run(0, "topic", "describe", "replay")).containsPattern("stored .* local, .* offloaded");

        Map<String, Object> settings = Map.of("bootstrap.servers", "127.0.0.1:" + broker.port("kafka"));
        TopicPartition partition = new TopicPartition("replay", 0);
        try (var kafka = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
                Admin admin = Admin.create(settings)) {
            kafka.assign(List.of(partition));
            kafka.seek(partition, 3);
            List<String> keys = new ArrayList<>();
            eventually("all records").until(() -> {
                kafka.poll(Duration.ofMillis(200)).forEach(record -> keys.add(record.key()));
                return keys.size() >= 607;
            });
            assertThat(keys).isEqualTo(topic.keys(3, 610));
            assertThat(offset(admin, partition, OffsetSpec.earliest())).isZero();
            assertThat(offset(admin, partition, OffsetSpec.earliestLocal())).isEqualTo(600);
            assertThat(offset(admin, partition, OffsetSpec.latestTiered())).isEqualTo(609);
            PartitionDescription sizes =
                    client.admin().describeTopic(partition.topic()).partitions().get(0);
            assertThat(admin.describeLogDirs(List.of(1)).allDescriptions().get().values().stream()
                            .flatMap(directories -> directories.values().stream())
                            .map(one -> Objects.requireNonNull(
                                            one.replicaInfos().get(partition))
                                    .size()))
                    .containsExactly(sizes.bytes() - sizes.offloadedBytes());
        }
    }

    @Test
    void abortedRecordsStayHiddenWhenTheyAreOffloaded() {
        OffloadedTopic topic = create("payments");
        Transactions transactions = client.transactions("payer");
        assertThatThrownBy(() -> transactions.run(transaction -> {
                    transaction.send(ProducerRecord.of("payments", "aborted".getBytes(UTF_8), new byte[1]));
                    transaction.flush();
                    throw new IOException("on purpose");
                }))
                .hasMessage("on purpose");
        transactions.run(transaction ->
                transaction.send(ProducerRecord.of("payments", "committed".getBytes(UTF_8), new byte[1])));
        eventually("both markers").until(() -> topic.describe().logEnd() == 4);

        topic.offload();

        assertThat(topic.read(0)).containsExactly("committed");
        ReadRequest.Builder whole = ReadRequest.newBuilder();
        whole.getBaseBuilder()
                .setTopic("payments")
                .setStopAtEnd(true)
                .getFromBuilder()
                .setStart(true);
        assertThat(ImmutableList.copyOf(broker.fetch().read(whole.build())))
                .flatExtracting(SubscribeResponse::getRecordsList)
                .hasSize(1);
    }

    private static long offset(Admin admin, TopicPartition partition, OffsetSpec spec) throws Exception {
        return admin.listOffsets(Map.of(partition, spec))
                .partitionResult(partition)
                .get()
                .offset();
    }

    @Test
    void anAmqpQueueIsRewoundIntoOffloadedMessages() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(broker.port("amqp"));
        Queue<String> bodies = new ConcurrentLinkedQueue<>();
        try (Connection connection = factory.newConnection();
                Channel channel = connection.createChannel()) {
            channel.queueDeclare("mail", true, false, false, Map.of());
            channel.basicConsume(
                    "mail",
                    (tag, message) -> {
                        channel.basicAck(message.getEnvelope().getDeliveryTag(), false);
                        bodies.add(text(message.getBody()));
                    },
                    tag -> {});
            for (String body : List.of("a", "b", "c")) {
                channel.basicPublish("", "mail", null, body.getBytes(UTF_8));
            }
            eventually("the first deliveries").until(() -> bodies.size() == 3);
            QueueSummary queue = client.queues().list().stream()
                    .filter(one -> one.name().equals("mail"))
                    .findAny()
                    .orElseThrow();
            new OffloadedTopic(client, queue.topic()).offload();

            client.queues().rewind("mail", StartAt.start());

            eventually("the second deliveries").until(() -> bodies.size() >= 6);
            assertThat(bodies).containsExactly("a", "b", "c", "a", "b", "c");
        }
    }

    @Test
    void anUnmountedStoreDelaysOnlyOffloadedRecordsAndNoQueueSkipsOne() throws IOException {
        OffloadedTopic topic = create("jobs");
        topic.write(0, 20, 10);
        topic.offload();
        Queue<String> delivered = new ConcurrentLinkedQueue<>();
        Path elsewhere = Files.move(store, directory.resolve("elsewhere"));
        client.queues().create("jobs", "jobs", true, QueueSettings.DEFAULT.withMaxFailures(1));
        try (QueueWorker _ = client.work("jobs").handle(message -> delivered.add(text(message.key())))) {
            try {
                topic.write(20, 25, 10);
                assertThat(topic.read(20)).isEqualTo(topic.keys(20, 25));
                FetchResult failed = eventually("an error").until(() -> fetch(topic, 0), FetchResult::hasError);
                assertThat(failed.getError().getCode()).isEqualTo(ErrorCode.SHARD_UNAVAILABLE);
                assertThat(failed.getError().getMessage()).contains("object store");
                assertThat(run(4, "verify", "--topic", "jobs")).contains("inconclusive");
                eventually("the cause").until(() -> waitReason("jobs").contains("object store"));
                assertThat(delivered).isEmpty();
            } finally {
                Files.move(elsewhere, store);
            }

            eventually("all messages").until(() -> delivered.size() >= 25);
        }
        assertThat(delivered).containsExactlyInAnyOrderElementsOf(topic.keys(0, 25));
        assertThat(client.queues().dead("jobs", 10)).isEmpty();
    }

    @Test
    void aQueueKeepsItsMessagesLocalUntilTheDiskIsNearlyFull() {
        OffloadedTopic needed = create("needed");
        OffloadedTopic witness = create("witness");
        client.queues().create("needed", "needed", true, QueueSettings.DEFAULT);
        needed.write(0, 5, 10);
        client.admin().alterTopicConfig("needed", Map.of("local.retention.millis", "0"), List.of());
        needed.awaitUploaded(broker);
        witness.write(0, 5, 10);
        witness.offload();
        assertThat(needed.describe().offloadedBytes()).isZero();

        broker.usableBytes.set(0);
        try {
            needed.awaitOffloaded();
        } finally {
            broker.usableBytes.set(Long.MAX_VALUE);
        }
        eventually("room on the disk")
                .until(() -> !broker.broker.core().appends().space().isFull());
    }

    @Test
    void aMissingPackIsReportedWithItsOffsetsUntilItIsPutBack() throws IOException {
        OffloadedTopic topic = create("lost");
        topic.write(0, 1, 10);
        topic.awaitUploaded(broker);
        topic.write(1, 2, 10);
        topic.offload();
        Path pack = pack(topic.key(1));
        Path copy = Files.move(pack, directory.resolve("copy"));
        try {
            FetchResult failed = eventually("an error").until(() -> fetch(topic, 1), FetchResult::hasError);
            assertThat(failed.getError().getCode()).isEqualTo(ErrorCode.CORRUPT);
            assertThat(failed.getError().getMessage()).contains("offsets 1 to 1", name(pack));
            assertThat(run(7, "verify", "--topic", "lost"))
                    .contains("in the object store: lost/0, offsets 1 to 1", name(pack), "put the pack back")
                    .doesNotContain("offsets 0");
        } finally {
            Files.move(copy, pack);
        }

        eventually("the record").until(() -> !fetch(topic, 1).getBatches().isEmpty());
        run(0, "verify", "--topic", "lost", "--deep");
    }

    @Test
    void aQueueWaitsForAMissingPackUntilItIsPutBackOrItsRecordsAreTrimmed() throws IOException {
        OffloadedTopic topic = create("waiting");
        for (int number = 0; number < 4; number++) {
            topic.write(number, number + 1, 10);
            topic.awaitUploaded(broker);
        }
        topic.offload();
        Path late = pack(topic.key(1));
        Path copy = Files.move(late, directory.resolve("late"));
        Files.delete(pack(topic.key(2)));

        Queue<String> delivered = new ConcurrentLinkedQueue<>();
        client.queues().create("waiting", "waiting", true, QueueSettings.DEFAULT);
        try (QueueWorker _ = client.work("waiting").handle(message -> delivered.add(text(message.key())))) {
            eventually("the first message").until(() -> !delivered.isEmpty());
            eventually("the cause")
                    .untilAsserted(() -> assertThat(
                                    run(4, "queue", "browse", "waiting", "--ready", "--from", "0:1", "--timeout", "1s"))
                            .contains(name(late)));
            eventually("the description")
                    .untilAsserted(() ->
                            assertThat(run(0, "queue", "describe", "waiting")).contains(name(late)));
            assertThat(client.queues().explain("waiting").get(0).kind()).isEqualTo("store_unreadable");
            assertThat(delivered).containsExactly(topic.key(0));

            Files.move(copy, late);
            eventually("the message of the late pack").until(() -> delivered.size() == 2);
            run(0, "topic", "trim", "waiting", "--before", "offset:3", "--yes");
            eventually("the message after the lost pack").until(() -> delivered.size() == 3);
            eventually("no cause").until(() -> waitReason("waiting").isEmpty());
        }
        assertThat(delivered).containsExactly(topic.key(0), topic.key(1), topic.key(3));
        assertThat(client.queues().dead("waiting", 10)).isEmpty();
    }

    @Test
    void aMissingPackHidesNoLaterDeadMessage() throws IOException {
        OffloadedTopic topic = create("dead");
        topic.write(0, 1, 10);
        topic.offload();
        topic.write(1, 2, 10);
        Path pack = pack(topic.key(0));
        Path copy = Files.move(pack, directory.resolve("dead"));
        Core core = broker.broker.core();
        RecordSource source = new RecordSource(core.partitions().place(Caller.BROKER, null, "dead", 0), new UUID(0, 1));
        try (var read = core.queues()
                .loader()
                .load("dead", memory -> source.getDead(new TreeSet<>(List.of(0L, 1L)), memory))
                .join()) {
            assertThat(read.value().damaged()).containsExactly(0L);
            assertThat(read.value().records()).containsOnlyKeys(1L);
        } finally {
            Files.move(copy, pack);
        }
    }

    @Test
    void damagedPacksOfLocalRecordsAreUploadedAgain() throws IOException {
        OffloadedTopic topic = create("damaged");
        List<Path> packs = new ArrayList<>();
        for (int number = 0; number < 3; number++) {
            topic.write(number, number + 1, 10);
            topic.awaitUploaded(broker);
            packs.add(pack(topic.key(number)));
        }
        byte[] changed = Files.readAllBytes(packs.get(0));
        changed[80]++;
        Files.write(packs.get(0), changed);
        byte[] whole = Files.readAllBytes(packs.get(1));
        Files.write(packs.get(1), Arrays.copyOf(whole, whole.length - 1));

        assertThat(run(7, "verify", "--topic", "damaged", "--deep"))
                .contains(name(packs.get(0)), name(packs.get(1)), "uploads them again")
                .doesNotContain(name(packs.get(2)));
        Files.delete(packs.get(2)); // found before the eviction
        topic.offload();

        run(0, "verify", "--topic", "damaged", "--deep");
        assertThat(topic.read(0)).isEqualTo(topic.keys(0, 3));
    }

    private static OffloadedTopic create(String name) {
        client.admin().createTopic(NewTopic.of(name, 1));
        return new OffloadedTopic(client, name);
    }

    private static Path pack(String key) {
        List<Path> packs = ByteSearch.filesWith(store, key);
        assertThat(packs).hasSize(1);
        return store.resolve(packs.get(0));
    }

    private static String name(Path pack) {
        return Objects.requireNonNull(pack.getFileName()).toString();
    }

    private static FetchResult fetch(OffloadedTopic topic, long offset) {
        CompletableFuture<FetchResult> result = new CompletableFuture<>();
        StreamObserver<FetchRequest> requests = FetchServiceGrpc.newStub(broker.channel())
                .fetch(new StreamObserver<>() {
                    @Override
                    public void onNext(FetchResponse response) {
                        result.complete(response.getResults(0));
                    }

                    @Override
                    public void onError(Throwable failure) {
                        result.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {}
                });
        requests.onNext(FetchRequest.newBuilder()
                .addParts(FetchPart.newBuilder().setTopic(topic.name()).setOffset(offset))
                .build());
        try {
            return result.orTimeout(1, TimeUnit.MINUTES).join();
        } finally {
            requests.onCompleted();
        }
    }

    private static String run(int exitCode, String... command) {
        CliTool.Run run = cli.run(command);
        assertThat(run.exitCode()).as("%s", run).isEqualTo(exitCode);
        return run.out() + run.err();
    }

    private static String waitReason(String queue) {
        return client.queues().describe(queue).partitions().get(0).waitReason();
    }
}
