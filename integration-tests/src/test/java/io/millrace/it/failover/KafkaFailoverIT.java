package io.millrace.it.failover;

import static io.millrace.it.mirror.KafkaClients.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.NewTopic;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Gaps;
import io.millrace.it.load.Meanwhile;
import io.millrace.it.mirror.KafkaClients;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.FullStage;
import io.millrace.testing.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's Java clients continue soon after the leader of their partition or their coordinator is killed. */
@FullStage
@AlsoNightly
@Timeout(1800)
final class KafkaFailoverIT {
    /** A failover takes about a second on an idle machine. A client that waits for a request timeout needs 30 s. */
    private static final long MAX_PAUSE_MILLIS = 10_000;

    /** A response that a broker sent just before it was killed arrives within this time. */
    private static final long IN_FLIGHT_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private static final String NUMBERS = "numbers";
    private static final String SHARED = "shared";
    private static final String GROUP = "readers";
    private static final int MEMBERS = 3;
    private static final int PARTITIONS = 6;

    private static ForkedCluster cluster;
    private static KafkaClients kafka;

    private final List<Meanwhile> clients = new ArrayList<>();
    private final List<Integer> read = Collections.synchronizedList(new ArrayList<>());

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = ForkedCluster.in(directory).withKafka().start();
        kafka = new KafkaClients(cluster.kafkaBootstrap());
    }

    @AfterAll
    static void stop() {
        kafka.close();
        cluster.close();
    }

    @BeforeEach
    void repair() {
        cluster.repair();
        cluster.awaitWhole();
    }

    @AfterEach
    void stopClients() {
        clients.forEach(Meanwhile::close);
        clients.forEach(Meanwhile::finish);
    }

    @Test
    void eachRecordIsReadOnceAndInOrder() {
        cluster.createTopic(NewTopic.of(NUMBERS, 1).replicatedBy(3));
        Set<String> groups = listGroups(kafka);
        Gaps acks = new Gaps(1);
        AtomicInteger sent = new AtomicInteger();
        Meanwhile producer = Meanwhile.run("producer", running -> produce(running, sent, acks));
        clients.add(producer);
        clients.add(Meanwhile.run("consumer", this::consume));
        for (int round = 0; round < TestSize.of(1, 4); round++) {
            awaitResponses(acks);
            int leader = cluster.awaitLeader(NUMBERS, 0);
            killAndAssertShortPause(leader, acks);
            // The admin client requests the groups of each listed broker, so it fails if a dead broker is listed.
            try (KafkaClients tool = new KafkaClients(kafka.bootstrap)) {
                // A group is missing from the list until its shard, too, has a new leader.
                await("the groups " + groups, () -> listGroups(tool).equals(groups));
                assertThat(get(tool.admin.describeCluster().nodes())).hasSize(2).noneMatch(node -> node.id() == leader);
            }
            repair();
        }
        producer.finish();
        await("all records", () -> read.size() >= sent.get());
        stopClients();
        assertThat(read).isEqualTo(IntStream.range(0, sent.get()).boxed().toList());
    }

    private static Set<String> listGroups(KafkaClients tool) {
        return get(tool.admin
                        .listGroups(new ListGroupsOptions().timeoutMs(30_000))
                        .all())
                .stream()
                .map(GroupListing::groupId)
                .collect(Collectors.toSet());
    }

    private static void produce(BooleanSupplier running, AtomicInteger sent, Gaps acks) throws InterruptedException {
        List<Future<RecordMetadata>> results = new ArrayList<>();
        try (var producer = kafka.producer()) {
            while (running.getAsBoolean()) {
                String value = Integer.toString(sent.getAndIncrement());
                results.add(
                        producer.send(new ProducerRecord<>(NUMBERS, value), (stored, failure) -> acks.acknowledged(0)));
                TimeUnit.MILLISECONDS.sleep(1);
            }
        }
        results.forEach(KafkaClients::get);
    }

    /** Without an offset reset, the consumer fails if a broker ever reports that its position does not exist. */
    private void consume(BooleanSupplier running) {
        TopicPartition partition = new TopicPartition(NUMBERS, 0);
        try (var consumer = consumer(Map.of("auto.offset.reset", "none"))) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            while (running.getAsBoolean()) {
                poll(consumer);
            }
        }
    }

    @Test
    void membersKeepTheirGenerationWhenTheCoordinatorIsKilled() {
        cluster.createTopic(NewTopic.of(SHARED, PARTITIONS).replicatedBy(3));
        Gaps commits = new Gaps(MEMBERS);
        Set<Integer> generations = ConcurrentHashMap.newKeySet();
        IntStream.range(0, MEMBERS)
                .forEach(id -> clients.add(Meanwhile.run(
                        "member-" + id,
                        running -> consumeInGroup(running, generation -> {
                            generations.add(generation);
                            commits.acknowledged(id);
                        }))));
        awaitResponses(commits);
        writeAndAwaitGroup(0);
        for (int round = 1; round <= TestSize.of(1, 4); round++) {
            ConsumerGroupDescription group = Objects.requireNonNull(
                    get(kafka.admin.describeConsumerGroups(List.of(GROUP)).all())
                            .get(GROUP));
            assertThat(group.members()).hasSize(MEMBERS);
            killAndAssertShortPause(group.coordinator().id(), commits);
            writeAndAwaitGroup(round);
            repair();
            awaitResponses(commits);
            assertThat(generations).as("generations of the complete group").hasSize(1);
        }
    }

    /** Once the group is complete, commits after each poll, and reports the generation of each successful commit. */
    private void consumeInGroup(BooleanSupplier running, IntConsumer committed) {
        try (var consumer = consumer(Map.of(
                "group.id", GROUP,
                "auto.offset.reset", "earliest",
                "enable.auto.commit", "false",
                "heartbeat.interval.ms", "500",
                "session.timeout.ms", "10000"))) {
            consumer.subscribe(List.of(SHARED));
            while (running.getAsBoolean()) {
                poll(consumer);
                if (consumer.assignment().size() == PARTITIONS / MEMBERS) {
                    try {
                        consumer.commitSync(Duration.ofSeconds(20));
                        committed.accept(consumer.groupMetadata().generationId());
                    } catch (KafkaException e) {
                        System.out.println("A commit failed: " + e);
                    }
                }
            }
        }
    }

    private void writeAndAwaitGroup(int round) {
        int count = 600;
        kafka.write(SHARED, round * count, count);
        await("all records", () -> Set.copyOf(List.copyOf(read)).size() == (round + 1) * count);
    }

    private static KafkaConsumer<String, String> consumer(Map<String, String> settings) {
        Map<String, Object> config = new HashMap<>(settings);
        config.put("bootstrap.servers", kafka.bootstrap);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private void poll(KafkaConsumer<String, String> consumer) {
        consumer.poll(Duration.ofMillis(50)).forEach(record -> read.add(Integer.valueOf(record.value())));
    }

    private void killAndAssertShortPause(int broker, Gaps responses) {
        responses.begin();
        cluster.kill(broker);
        awaitResponses(responses);
        long pauseMillis = responses.longestMillis();
        System.out.printf("Broker %d was killed, and its clients paused for %d ms%n", broker, pauseMillis);
        assertThat(pauseMillis).as("the failover pause in ms").isLessThan(MAX_PAUSE_MILLIS);
    }

    private void awaitResponses(Gaps responses) {
        long since = System.nanoTime() + IN_FLIGHT_NANOS;
        await("a response to each client", () -> responses.allSince(since));
    }

    private void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what)
                .atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    clients.forEach(Meanwhile::check);
                    return condition.call();
                });
    }
}
