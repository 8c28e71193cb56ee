package io.millrace.it.reassign;

import static io.millrace.it.reassign.MovingCluster.assertEachOnce;
import static io.millrace.it.reassign.MovingCluster.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.Failures;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.name.Namespace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.QueueSettings;
import io.millrace.it.load.KafkaWorkload;
import io.millrace.it.load.Meanwhile;
import io.millrace.it.load.Program;
import io.millrace.replication.state.row.Slots;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.testing.ApacheKafka;
import io.millrace.testing.Nightly;
import io.millrace.testing.Sampled;
import io.millrace.testing.TestSize;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Slots and partitions move under live groups, a Kafka copier that aborts some transactions, and a transactional queue
 * worker. At the large size, all slots move, and Kafka's TransactionalMessageCopier copies as well.
 */
@Nightly
@Sampled
@Timeout(1800)
class ReassignedTransactionsIT {
    private static final int IDLE_IDS = TestSize.of(1_000, 10_000);
    private static final boolean RUNS_TOOL = TestSize.isLarge();
    private static final int PARTITIONS = 2;
    private static final String COPIER = "copier";
    private static final String TOOL = "tool";
    private static final String WORKER = "worker";

    private final AtomicInteger written = new AtomicInteger();
    private final AtomicInteger copied = new AtomicInteger();

    @Test
    void theCommittedOutputEqualsTheInput(@TempDir Path directory) {
        List<String> outputs = RUNS_TOOL ? List.of(COPIER, WORKER, TOOL) : List.of(COPIER, WORKER);
        try (MovingCluster brokers = new MovingCluster(directory)) {
            List<String> topics = List.of("input", COPIER, WORKER, TOOL, MovingCluster.LOAD);
            topics.forEach(topic -> brokers.client.admin().createTopicIfAbsent(NewTopic.of(topic, PARTITIONS)));
            List<ProducerEpoch> idle = initIdleIds(brokers);
            startWorker(brokers.client);
            if (RUNS_TOOL) {
                writeBacklog(brokers);
            }
            try (KafkaWorkload groups = new KafkaWorkload(brokers.kafka(), MovingCluster.LOAD, brokers.load.history());
                    Meanwhile feed = brokers.feed("input", written);
                    Meanwhile copier = Meanwhile.run(COPIER, goesOn -> copy(brokers.kafka(), goesOn));
                    Meanwhile tool = Meanwhile.run(TOOL, goesOn -> runTool(directory, brokers.kafka(), goesOn))) {
                eventually("the clients")
                        .until(() -> groups.hasPassed(0)
                                && outputs.stream()
                                        .noneMatch(
                                                output -> brokers.read(output).isEmpty()));
                for (String topic : topics) {
                    IntStream.range(0, PARTITIONS).forEach(number -> brokers.mover.move(topic, number));
                    MovingCluster.awaitMore("a commit", () -> {
                        copier.check();
                        return copied.get();
                    });
                }
                moveSlots(brokers);
                feed.finish();
                for (String output : outputs) {
                    eventually("all of " + output)
                            .atMost(Duration.ofMinutes(10))
                            .pollInterval(Duration.ofMillis(TestSize.of(300, 5_000)))
                            .failFast(() -> {
                                copier.check();
                                tool.check();
                            })
                            .until(() -> brokers.read(output).size() >= written.get());
                }
                copier.finish();
                tool.finish();
                groups.finish();
                outputs.forEach(output -> assertEachOnce(brokers.values(output), written.get()));
                assertThat(initIdleIds(brokers).stream()
                                .map(ProducerEpoch::producerId)
                                .toList())
                        .isEqualTo(idle.stream().map(ProducerEpoch::producerId).toList());
            }
            brokers.verify();
        }
    }

    /** Moves all slots, or at the small size the ranges with those of the live clients. */
    private static void moveSlots(MovingCluster brokers) {
        List<Integer> homes = brokers.mover.metadata().image().slots();
        List<Integer> live = Stream.concat(KafkaWorkload.GROUPS.stream(), Stream.of(COPIER, TOOL, WORKER + "-0"))
                .map(name -> Slots.of(Namespace.DEFAULT.qualify(name).key()))
                .toList();
        List<List<Integer>> ranges =
                IntStream.range(0, homes.size()).boxed().collect(Collectors.groupingBy(homes::get)).values().stream()
                        .flatMap(all -> Lists.partition(all, Reassignment.MAX_SLOTS).stream())
                        .sorted(Comparator.comparing(some -> Collections.disjoint(some, live)))
                        .limit(TestSize.of(live.size(), homes.size()))
                        .toList();
        ranges.forEach(brokers.mover::moveSlots);
    }

    /** An id that was lost would get another producer id. */
    private static List<ProducerEpoch> initIdleIds(MovingCluster brokers) {
        List<ProducerEpoch> all = new ArrayList<>();
        Partitions routes = brokers.cluster.broker(1).broker.core().partitions();
        for (List<String> ids : Lists.partition(MovingCluster.numbers(IDLE_IDS), 500)) {
            all.addAll(eventually("transactional IDs")
                    .ignoreExceptionsMatching(Failures::isRetriable)
                    .until(
                            () -> ids.stream()
                                    .map(id -> {
                                        int leader = routes.leader(routes.home(Namespace.DEFAULT.qualify(id)))
                                                .broker();
                                        // Without a leader, any broker responds with a retriable error.
                                        return brokers.cluster
                                                .broker(Math.max(1, leader))
                                                .broker
                                                .core()
                                                .transactions()
                                                .init(Caller.BROKER, id, ProducerEpoch.NONE, 60_000);
                                    })
                                    .toList()
                                    .stream()
                                    .map(CompletableFuture::join)
                                    .toList(),
                            any -> true));
        }
        return all;
    }

    /** Any error ends the copier, since a move must cause only those that the client retries itself. */
    private void copy(String bootstrap, BooleanSupplier goesOn) {
        Map<String, Object> reading = Map.of(
                "bootstrap.servers",
                bootstrap,
                "group.id",
                COPIER,
                "group.protocol",
                "consumer",
                "enable.auto.commit",
                false,
                "auto.offset.reset",
                "earliest");
        try (var consumer = new KafkaConsumer<>(reading, new ByteArrayDeserializer(), new ByteArrayDeserializer());
                var producer = new KafkaProducer<>(
                        Map.of("bootstrap.servers", bootstrap, "transactional.id", COPIER),
                        new ByteArraySerializer(),
                        new ByteArraySerializer())) {
            producer.initTransactions();
            consumer.subscribe(List.of("input"));
            for (int count = 0; goesOn.getAsBoolean(); ) {
                var records = consumer.poll(Duration.ofMillis(100));
                if (records.isEmpty()) {
                    continue;
                }
                producer.beginTransaction();
                for (var one : records) {
                    var _ = producer.send(new ProducerRecord<>(COPIER, one.key(), one.value()));
                }
                producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
                producer.flush();
                if (++count % 3 == 0) {
                    producer.abortTransaction();
                    var committed = consumer.committed(consumer.assignment());
                    consumer.assignment()
                            .forEach(one -> consumer.seek(
                                    one, Objects.requireNonNullElse(committed.get(one), new OffsetAndMetadata(0))));
                } else {
                    producer.commitTransaction();
                    copied.addAndGet(records.count());
                }
            }
        }
    }

    private static void startWorker(MillraceClient client) {
        client.queues()
                .create(
                        WORKER,
                        "input",
                        true,
                        QueueSettings.DEFAULT.withLease(Duration.ofSeconds(5)).withMaxFailures(0));
        client.work(WORKER)
                .concurrency(1)
                .handleInTransaction(
                        WORKER,
                        100,
                        (transaction, messages) -> messages.forEach(one -> transaction.send(
                                io.millrace.client.ProducerRecord.of(WORKER, one.key(), one.value()))));
    }

    /** Keeps the tool busy during the moves. */
    private void writeBacklog(MovingCluster brokers) {
        try (Producer producer = brokers.client.newProducer()) {
            while (written.get() < 10_000) {
                byte[] number = Integer.toString(written.getAndIncrement()).getBytes(UTF_8);
                var _ = producer.send(io.millrace.client.ProducerRecord.of("input", number, number));
            }
        }
    }

    /** The tool exits when it has copied the records that it found at its start. */
    private static void runTool(Path directory, String bootstrap, BooleanSupplier goesOn) {
        String arguments = "--broker-list " + bootstrap
                + " --input-topic input --input-partition -1 --output-topic tool --consumer-group tool --group-mode"
                + " --use-group-metadata --enable-random-aborts --transactional-id tool --transaction-size 50";
        while (RUNS_TOOL && goesOn.getAsBoolean()) {
            List<String> command =
                    ApacheKafka.command("org.apache.kafka.tools.TransactionalMessageCopier", arguments.split(" "));
            try (Program tool = Program.start(directory, Map.of(), command)) {
                eventually("the tool")
                        .atMost(Duration.ofMinutes(20))
                        .until(() -> !tool.isAlive() || !goesOn.getAsBoolean());
                assertThat(tool.output()).doesNotContain("unexpected error", "Exception in thread");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
