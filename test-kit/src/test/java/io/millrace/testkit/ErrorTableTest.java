package io.millrace.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.millrace.client.Admin;
import io.millrace.client.ClientConfig;
import io.millrace.client.Consumer;
import io.millrace.client.GroupScope;
import io.millrace.client.Groups;
import io.millrace.client.InvalidRequestException;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.StartAt;
import io.millrace.client.Subscription;
import io.millrace.client.TopicPartition;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.testing.FullStage;
import io.millrace.v1.ProducePart;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What people do wrong, and the error that they get for it: the code that docs/reference/errors.md explains, and what it is about. None is a timeout that hides the cause.
 */
@Timeout(20)
@ExtendWith(MillraceExtension.class)
@FullStage
class ErrorTableTest {
    private static Sandbox millrace;
    private static MillraceClient client;
    private static MillraceClient impatient;
    private static PlainCalls plain;

    /** With two partitions, and three records in the first. */
    private static String flights;

    /** Has a member, which owns both. */
    private static String busy;

    /** Has positions, and no members. */
    private static String idle;

    private static long idleEpoch;
    private static Subscription member;

    /** @param about the resource */
    record Row(String what, ErrorCode code, String about, ThrowingCallable call) {
        @Override
        public String toString() {
            return what;
        }
    }

    @BeforeAll
    static void prepare(Sandbox sandbox) {
        millrace = sandbox;
        client = sandbox.client();
        impatient = sandbox.connect(impatient(sandbox.bootstrap()));
        plain = new PlainCalls(sandbox.bootstrap());
        flights = sandbox.topic("flights", 2);
        try (Producer producer = client.newProducer()) {
            for (String each : List.of("a", "b", "c")) {
                producer.send(ProducerRecord.of(flights, each.getBytes(UTF_8)).toPartition(0))
                        .join();
            }
        }
        busy = sandbox.name("busy");
        member = client.subscribe(flights).group(busy).handle(record -> {});
        idle = sandbox.name("idle");
        idleEpoch = claim(idle, flights, 0);
        client.groups().commit(idle, at(0), 2, idleEpoch, "");
        // The group does not exist until its first member has joined in the background.
        await().ignoreException(InvalidRequestException.class)
                .until(() -> client.groups().describe(busy).group().members() == 1);
    }

    @AfterAll
    static void close() {
        member.close();
        plain.close();
    }

    private static ClientConfig impatient(String bootstrap) {
        return ClientConfig.builder()
                .bootstrap(bootstrap)
                .requestTimeout(Duration.ofSeconds(4))
                .build();
    }

    private static TopicPartition at(int partition) {
        return new TopicPartition(flights, partition);
    }

    private static long claim(String group, String topic, int partition) {
        TopicPartition claimed = new TopicPartition(topic, partition);
        return client.groups()
                .claim(group, List.of(claimed), StartAt.start())
                .values()
                .iterator()
                .next()
                .ownerEpoch();
    }

    static Stream<Row> topics() {
        Admin admin = client.admin();
        String topic = "topic/" + flights;
        return Stream.of(
                new Row("create one that exists", ErrorCode.TOPIC_ALREADY_EXISTS, topic, () -> create(flights)),
                new Row("create ''", ErrorCode.INVALID_TOPIC_NAME, "topic/", () -> create("")),
                new Row("create '..'", ErrorCode.INVALID_TOPIC_NAME, "topic/..", () -> create("..")),
                new Row(
                        "create 'my flights'",
                        ErrorCode.INVALID_TOPIC_NAME,
                        "topic/my flights",
                        () -> create("my flights")),
                new Row(
                        "create '__consumer_offsets'",
                        ErrorCode.INVALID_TOPIC_NAME,
                        "topic/__consumer_offsets",
                        () -> create("__consumer_offsets")),
                new Row(
                        "create with a name of 300 characters",
                        ErrorCode.INVALID_TOPIC_NAME,
                        "topic/" + "x".repeat(249) + "…",
                        () -> create("x".repeat(300))),
                new Row(
                        "create with a million partitions",
                        ErrorCode.INVALID_REQUEST,
                        "topic/wide",
                        () -> admin.createTopic(NewTopic.of("wide", 1_000_000))),
                new Row(
                        "create with three replicas on one broker",
                        ErrorCode.REPLICATION_UNSUPPORTED,
                        "topic/safe",
                        () -> admin.createTopic(NewTopic.of("safe", 1).replicatedBy(3))),
                new Row(
                        "create with a setting that there is not",
                        ErrorCode.UNKNOWN_CONFIG,
                        "topic/odd",
                        () -> admin.createTopic(NewTopic.of("odd", 1).configuredBy(Map.of("max.batch.byte", "2000")))),
                new Row(
                        "create with a value out of range",
                        ErrorCode.INVALID_CONFIG,
                        "topic/odd",
                        () -> admin.createTopic(NewTopic.of("odd", 1).configuredBy(Map.of("max.batch.bytes", "1")))),
                new Row("describe", ErrorCode.UNKNOWN_TOPIC, "topic/nowhere", () -> admin.describeTopic("nowhere")),
                new Row("delete", ErrorCode.UNKNOWN_TOPIC, "topic/nowhere", () -> admin.deleteTopic("nowhere")),
                new Row(
                        "alter",
                        ErrorCode.UNKNOWN_TOPIC,
                        "topic/nowhere",
                        () -> admin.alterTopicConfig("nowhere", Map.of(), Set.of("max.batch.bytes"))),
                new Row(
                        "alter to a word where a number belongs",
                        ErrorCode.INVALID_CONFIG,
                        topic,
                        () -> admin.alterTopicConfig(flights, Map.of("max.batch.bytes", "large"), Set.of())),
                new Row(
                        "trim beyond the end",
                        ErrorCode.OFFSET_OUT_OF_RANGE,
                        topic + "/0",
                        () -> admin.trimTopic(flights, Map.of(0, 1L << 40))),
                new Row(
                        "trim a partition that there is not",
                        ErrorCode.UNKNOWN_PARTITION,
                        topic + "/7",
                        () -> admin.trimTopic(flights, Map.of(7, 0L))),
                new Row(
                        "reset a setting that there is not",
                        ErrorCode.UNKNOWN_CONFIG,
                        topic,
                        () -> admin.alterTopicConfig(flights, Map.of(), Set.of("colour"))));
    }

    private static void create(String name) {
        client.admin().createTopic(NewTopic.of(name, 1));
    }

    static Stream<Row> writes() {
        String first = "topic/" + flights + "/0";
        return Stream.of(
                new Row(
                        "send",
                        ErrorCode.UNKNOWN_TOPIC,
                        "topic/nowhere",
                        () -> send(ProducerRecord.of("nowhere", new byte[1]))),
                new Row(
                        "send to a partition",
                        ErrorCode.UNKNOWN_PARTITION,
                        "topic/" + flights + "/7",
                        () -> send(ProducerRecord.of(flights, new byte[1]).toPartition(7))),
                new Row(
                        "send 100 MB",
                        ErrorCode.BATCH_TOO_LARGE,
                        "topic/" + flights,
                        () -> send(
                                ProducerRecord.of(flights, new byte[100 << 20]).toPartition(0))),
                new Row(
                        "write where the partition does not end",
                        ErrorCode.EXPECTED_OFFSET_MISMATCH,
                        first,
                        () -> client.newAtomicWrite()
                                .ifEndsAt(at(0), 1)
                                .add(ProducerRecord.of(flights, new byte[1]).toPartition(0))
                                .send()),
                new Row(
                        "write on a condition",
                        ErrorCode.UNKNOWN_TOPIC,
                        "topic/nowhere",
                        () -> client.newAtomicWrite()
                                .ifEndsAt(new TopicPartition("nowhere", 0), 1)
                                .add(ProducerRecord.of("nowhere", new byte[1]).toPartition(0))
                                .send()),
                new Row(
                        "publish",
                        ErrorCode.UNKNOWN_TOPIC,
                        "topic/nowhere",
                        () -> plain.publish(publish("nowhere", 0))),
                new Row(
                        "publish to a partition",
                        ErrorCode.UNKNOWN_PARTITION,
                        "topic/" + flights + "/7",
                        () -> plain.publish(publish(flights, 7))),
                new Row(
                        "publish under a number that is gone",
                        ErrorCode.OUT_OF_ORDER_SEQUENCE,
                        "topic/" + flights + "/1",
                        () -> {
                            plain.publish(
                                    publish(flights, 1).setProducer("till").setSequence(9));
                            plain.publish(
                                    publish(flights, 1).setProducer("till").setSequence(8));
                        }),
                new Row(
                        "produce a batch with a flipped bit",
                        ErrorCode.CORRUPT_BATCH,
                        first,
                        () -> plain.produce(batch(-1, 0, 0, 61, 1))),
                new Row(
                        "produce a batch of an old format",
                        ErrorCode.UNSUPPORTED_BATCH_FORMAT,
                        first,
                        () -> plain.produce(batch(-1, 0, 0, 16, 3))),
                new Row(
                        "produce a batch of another length",
                        ErrorCode.INVALID_BATCH,
                        first,
                        () -> plain.produce(batch(-1, 0, 0, 11, 1))),
                new Row("produce behind a gap", ErrorCode.OUT_OF_ORDER_SEQUENCE, first, () -> {
                    plain.produce(batch(4_000_001, 0, 0, 0, 0));
                    plain.produce(batch(4_000_001, 0, 5, 0, 0));
                }),
                new Row(
                        "produce as one whom the partition does not know",
                        ErrorCode.SESSION_EXPIRED,
                        first,
                        () -> plain.produce(batch(4_000_002, 0, 5, 0, 0))),
                new Row("produce as one who was replaced", ErrorCode.PRODUCER_FENCED, first, () -> {
                    plain.produce(batch(4_000_003, 1, 0, 0, 0));
                    plain.produce(batch(4_000_003, 0, 0, 0, 0));
                }));
    }

    private static void send(ProducerRecord record) {
        try (Producer producer = client.newProducer()) {
            producer.send(record).join();
        }
    }

    private static PublishRequest.Builder publish(String topic, int partition) {
        return PublishRequest.newBuilder()
                .setTopic(topic)
                .addRecords(PublishRecord.newBuilder().setPartition(partition));
    }

    /** For partition 0, with some bits of one byte flipped. */
    private static ProducePart.Builder batch(long producer, int epoch, int sequence, int at, int bits) {
        BatchBuilder builder = new BatchBuilder(256);
        builder.append(1, null, new byte[10]);
        ByteBuffer batch = producer < 0
                ? builder.build(Compression.NONE)
                : builder.build(Compression.NONE, producer, (short) epoch, sequence);
        byte[] bytes = new byte[batch.remaining()];
        batch.get(bytes);
        bytes[at] = (byte) (bytes[at] ^ bits);
        return ProducePart.newBuilder().setTopic(flights).setBatch(ByteString.copyFrom(bytes));
    }

    static Stream<Row> reads() {
        String seventh = "topic/" + flights + "/7";
        return Stream.of(
                new Row(
                        "assign",
                        ErrorCode.UNKNOWN_TOPIC,
                        "topic/nowhere",
                        () -> read(consumer -> consumer.assign("nowhere"))),
                new Row(
                        "read a partition",
                        ErrorCode.UNKNOWN_PARTITION,
                        seventh,
                        () -> read(consumer -> {
                            consumer.assign(List.of(at(7)));
                            consumer.seek(at(7), 0);
                        })),
                new Row(
                        "read behind the end",
                        ErrorCode.OFFSET_OUT_OF_RANGE,
                        "topic/" + flights + "/0",
                        () -> read(consumer -> {
                            consumer.assign(List.of(at(0)));
                            consumer.seek(at(0), 99);
                        })),
                new Row(
                        "look for the end",
                        ErrorCode.UNKNOWN_PARTITION,
                        seventh,
                        () -> client.admin().offsets(List.of(at(7)), StartAt.end())),
                new Row(
                        "look for an offset",
                        ErrorCode.OFFSET_OUT_OF_RANGE,
                        "topic/" + flights + "/0",
                        () -> client.admin().offsets(List.of(at(0)), StartAt.offset(99))),
                new Row(
                        "subscribe",
                        ErrorCode.UNKNOWN_TOPIC,
                        "topic/nowhere",
                        () -> client.subscribe("nowhere").handle(record -> {})),
                new Row(
                        "join",
                        ErrorCode.UNKNOWN_TOPIC,
                        "topic/nowhere",
                        () -> read(consumer -> consumer.join(millrace.name("new"), StartAt.start(), "nowhere"))),
                new Row(
                        "join 'no good'",
                        ErrorCode.INVALID_GROUP_NAME,
                        "group/no?good",
                        () -> read(consumer -> consumer.join("no\ngood", StartAt.start(), flights))),
                new Row(
                        "subscribe as 'no good'",
                        ErrorCode.INVALID_GROUP_NAME,
                        "group/no?good",
                        () -> client.subscribe(flights)
                                .group("no\ngood")
                                .handle(record -> {})
                                .await()));
    }

    private static void read(java.util.function.Consumer<Consumer> begin) {
        try (Consumer consumer = client.newConsumer()) {
            begin.accept(consumer);
            while (true) {
                consumer.poll(Duration.ofSeconds(1));
            }
        }
    }

    static Stream<Row> positions() {
        String first = "topic/" + flights + "/0";
        return Stream.of(
                new Row(
                        "claim as 'no good'",
                        ErrorCode.INVALID_GROUP_NAME,
                        "group/no?good",
                        () -> claim("no\ngood", flights, 0)),
                new Row("claim", ErrorCode.UNKNOWN_TOPIC, "topic/nowhere", () -> claim(idle, "nowhere", 0)),
                new Row(
                        "claim a partition",
                        ErrorCode.UNKNOWN_PARTITION,
                        "topic/" + flights + "/7",
                        () -> claim(idle, flights, 7)),
                new Row(
                        "claim what members share",
                        ErrorCode.GROUP_HAS_MEMBERS,
                        "group/" + busy,
                        () -> claim(busy, flights, 0)),
                new Row(
                        "commit for nobody",
                        ErrorCode.UNKNOWN_GROUP,
                        "group/nobody",
                        () -> commit("nobody", 0, 1, 1, "")),
                new Row(
                        "commit on a topic that the group does not read, for 4 seconds",
                        ErrorCode.POSITION_NOT_READY,
                        "topic/" + flights + "/1",
                        () -> {
                            String forgetful = idle + "-forgetful";
                            claim(forgetful, flights, 0);
                            client.groups().deleteOffsets(forgetful, flights);
                            impatient.groups().commit(forgetful, at(1), 1, 1, "");
                        }),
                new Row(
                        "commit behind the end",
                        ErrorCode.INVALID_POSITION,
                        first,
                        () -> commit(idle, 0, 99, idleEpoch, "")),
                new Row("commit backwards", ErrorCode.INVALID_POSITION, first, () -> commit(idle, 0, 1, idleEpoch, "")),
                new Row(
                        "commit 5,000 bytes of metadata",
                        ErrorCode.METADATA_TOO_LARGE,
                        first,
                        () -> commit(idle, 0, 2, idleEpoch, "x".repeat(5_000))),
                new Row(
                        "commit after another has claimed",
                        ErrorCode.FENCED,
                        first,
                        () -> commit(idle, 0, 3, idleEpoch - 1, "")),
                new Row(
                        "look at positions",
                        ErrorCode.UNKNOWN_TOPIC,
                        "topic/nowhere",
                        () -> client.admin().positions(idle, "nowhere")));
    }

    private static void commit(String group, int partition, long position, long epoch, String metadata) {
        client.groups().commit(group, at(partition), position, epoch, metadata);
    }

    static Stream<Row> groups() {
        Groups groups = client.groups();
        String nobody = "group/nobody";
        return Stream.of(
                new Row("describe a group", ErrorCode.UNKNOWN_GROUP, nobody, () -> groups.describe("nobody")),
                new Row("explain", ErrorCode.UNKNOWN_GROUP, nobody, () -> groups.explain("nobody")),
                new Row(
                        "reset",
                        ErrorCode.UNKNOWN_GROUP,
                        nobody,
                        () -> groups.reset("nobody", GroupScope.all(), StartAt.start())),
                new Row(
                        "plan a reset",
                        ErrorCode.UNKNOWN_GROUP,
                        nobody,
                        () -> groups.planReset("nobody", GroupScope.all(), StartAt.start())),
                new Row("pause", ErrorCode.UNKNOWN_GROUP, nobody, () -> groups.pause("nobody", GroupScope.all())),
                new Row("resume", ErrorCode.UNKNOWN_GROUP, nobody, () -> groups.resume("nobody", GroupScope.all())),
                new Row("delete a group", ErrorCode.UNKNOWN_GROUP, nobody, () -> groups.delete("nobody", false)),
                new Row(
                        "delete a group that works",
                        ErrorCode.GROUP_HAS_MEMBERS,
                        "group/" + busy,
                        () -> groups.delete(busy, false)),
                new Row(
                        "reset on a topic",
                        ErrorCode.UNKNOWN_TOPIC,
                        "topic/nowhere",
                        () -> groups.reset(idle, GroupScope.of("nowhere"), StartAt.start())),
                new Row(
                        "reset on a partition",
                        ErrorCode.UNKNOWN_PARTITION,
                        "topic/" + flights + "/7",
                        () -> groups.reset(idle, GroupScope.of(flights, List.of(7)), StartAt.start())),
                new Row(
                        "pause on a topic",
                        ErrorCode.UNKNOWN_TOPIC,
                        "topic/nowhere",
                        () -> groups.pause(idle, GroupScope.of("nowhere"))));
    }

    static Stream<Row> brokers() {
        Admin admin = client.admin();
        return Stream.of(
                new Row("add a broker", ErrorCode.UNKNOWN_BROKER, "broker/9", () -> admin.addBroker(9)),
                new Row("drain", ErrorCode.UNKNOWN_BROKER, "broker/9", () -> admin.drainBroker(9)),
                new Row("remove", ErrorCode.UNKNOWN_BROKER, "broker/9", () -> admin.removeBroker(9)),
                new Row(
                        "drain one that stands alone",
                        ErrorCode.INVALID_REQUEST,
                        "broker/1",
                        () -> admin.drainBroker(1)),
                new Row(
                        "remove one that holds all",
                        ErrorCode.BROKER_NOT_EMPTY,
                        "broker/1",
                        () -> admin.removeBroker(1)),
                new Row(
                        "ask where no broker is, for 4 seconds",
                        ErrorCode.SHARD_UNAVAILABLE,
                        "broker/127.0.0.1:1",
                        () -> {
                            try (MillraceClient lost = Millrace.connect(impatient("127.0.0.1:1"))) {
                                lost.admin().listTopics();
                            }
                        }),
                new Row("speak a newer protocol", ErrorCode.UNSUPPORTED_VERSION, "", plain::speakNewer));
    }

    @ParameterizedTest
    @MethodSource({"topics", "writes", "reads", "positions", "groups", "brokers"})
    void isAnsweredWithItsCauseAtOnce(Row row) {
        Fault fault = fault(catchThrowable(row.call));
        assertThat(fault.code()).as(fault.message()).isEqualTo(row.code);
        assertThat(fault.resource()).isEqualTo(row.about);
        assertThat(fault.message()).isNotBlank();
    }

    private static Fault fault(Throwable thrown) {
        Throwable cause =
                thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
        if (cause instanceof MillraceException told) {
            return new Fault(told.code(), String.valueOf(told.getMessage()), told.resource(), told.effect(), null);
        }
        if (cause instanceof FaultException told) {
            return told.fault();
        }
        throw new AssertionError("not an error of the catalogue: " + cause, cause);
    }
}
