package io.millrace.it.grow;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.AtomicWrite;
import io.millrace.client.Consumer;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.PartitionDescription;
import io.millrace.client.ProducerRecord;
import io.millrace.client.Replay;
import io.millrace.client.TopicPartition;
import io.millrace.client.Transformation;
import io.millrace.it.cluster.CliTool;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands that move, colocate and exclude topics, from the CLI to a broker with two shards. */
@FullStage
@Timeout(180)
final class BalanceCommandsIT {
    private static final Duration LONG = Duration.ofSeconds(60);

    private static TestBroker broker;
    private static MillraceClient client;
    private static CliTool cli;

    @BeforeAll
    static void start(@TempDir Path directory) {
        broker = TestBroker.start(directory.resolve("data"), "storage.shards=2", "cluster.copy-rate=64KiB");
        String bootstrap = "127.0.0.1:" + broker.broker.grpcPort();
        client = Millrace.connect(bootstrap);
        cli = CliTool.in(directory, bootstrap);
    }

    @AfterAll
    static void stop() {
        client.close();
        broker.close();
    }

    private static String run(int exitCode, String command) {
        CliTool.Run run = cli.run(command.split(" ", -1));
        assertThat(run.exitCode()).as("%s: %s", command, run).isEqualTo(exitCode);
        return run.out() + run.err();
    }

    private static void create(String topic, int partitions, int shard) {
        client.admin().createTopic(NewTopic.of(topic, partitions));
        client.admin().balancing().moveTopic(topic, List.of(), shard);
    }

    private static List<Integer> shards(String topic) {
        return client.admin().describeTopic(topic).partitions().stream()
                .map(PartitionDescription::shard)
                .toList();
    }

    private static AtomicWrite writeAt(String topic, int partition, long offset) {
        return client.newAtomicWrite().ifEndsAt(new TopicPartition(topic, partition), offset);
    }

    private static ProducerRecord record(String topic, int partition) {
        return ProducerRecord.of(topic, "a".getBytes(UTF_8)).toPartition(partition);
    }

    @Test
    void colocatesAfterThePrintedMoveAndThenMovesBothTopics() {
        create("orders", 1, 1);
        create("totals", 1, 2);
        writeAt("totals", 0, 0).add(record("totals", 0)).send();
        String move = "topic move totals -p 0 --to-shard 1";
        assertThat(run(5, "topic alter totals --beside orders")).contains(move);
        run(0, move);
        run(0, "topic alter totals --beside orders");

        run(0, "topic move orders --to-shard 2");

        assertThat(shards("totals")).containsExactly(2);
        assertThat(run(0, "topic describe totals"))
                .containsPattern("beside +orders")
                .contains("1 record");
    }

    @Test
    void movesMorePartitionsThanOneReassignmentTakes() {
        create("wide", 1_100, 2);
        assertThat(shards("wide")).containsOnly(2);
    }

    @Test
    void movesAColocationGroupWhoseListExceedsALogEntry() {
        create("hub", 1, 1);
        run(0, "topic create spokes --beside hub --partitions 6000");
        run(0, "topic move hub --to-shard 2");
        assertThat(shards("spokes")).containsOnly(2);
    }

    @Test
    void refusesInvalidRequests() {
        create("fixed", 1, 1);
        assertThat(run(5, "topic move fixed --to-shard 9")).contains("not an active data shard");
        assertThat(run(6, "topic move fixed -p 1 --to-shard 2")).contains("UNKNOWN_PARTITION");
        run(6, "topic move absent --to-shard 2");
        run(6, "topic alter fixed --beside absent");
        run(2, "topic move fixed --to-shard 0");
        run(2, "topic alter --balance on");
        run(2, "topic alter fixed --all --balance on");
        run(2, "topic alter --all --partitions 3");
        run(2, "cluster balance maybe");
        assertThat(shards("fixed")).containsExactly(1);
    }

    @Test
    void anAtomicWriteToSeveralGroupsExcludesItsTopicButATransformationDoesNot() {
        create("in", 4, 1);
        client.admin().createTopic(NewTopic.beside("in", "out"));
        writeAt("in", 3, 0).add(record("in", 3)).send();
        try (Consumer consumer = client.newConsumer()) {
            consumer.replay(Replay.of("in").partitions(3).group("copy").follow());
            Transformation copy = client.transform(consumer, one -> List.of(ProducerRecord.of("out", one.value())));
            Awaitility.await().pollInSameThread().atMost(LONG).until(() -> copy.run(Duration.ofMillis(100)) > 0);
        }
        assertThat(client.admin().describeTopic("out").partitions().get(3).records())
                .isOne();
        create("pair", 2, 1);

        writeAt("pair", 0, 0).add(record("pair", 0)).add(record("pair", 1)).send();

        Awaitility.await()
                .atMost(LONG)
                .until(() -> client.admin().describeTopic("pair").balance(), "atomic-write"::equals);
        assertThat(run(0, "cluster status"))
                .containsPattern("1 topic excluded from balancing .an atomic write.*: pair");
        run(0, "topic alter in --balance off");
        assertThat(run(0, "topic describe in")).contains("off (set by an operator)");
        assertThat(run(0, "topic alter --all --balance on")).contains("2 changed");
        assertThat(run(0, "cluster status")).doesNotContain("excluded");
    }

    /** At the broker's copy rate, the move would take four minutes. */
    @Test
    void switchingTheBalancerOffCancelsAMove() {
        create("slow", 1, 1);
        byte[] value = new byte[512 << 10];
        new SplittableRandom(1).nextBytes(value);
        for (int i = 0; i < 32; i++) {
            writeAt("slow", 0, i)
                    .add(ProducerRecord.of("slow", value).toPartition(0))
                    .send();
        }
        CompletableFuture<Void> move =
                CompletableFuture.runAsync(() -> client.admin().balancing().moveTopic("slow", List.of(), 2));
        Awaitility.await()
                .atMost(LONG)
                .untilAsserted(
                        () -> assertThat(run(0, "cluster status")).containsPattern("shard 1 -> 2 +manual .*copy-rate"));

        run(0, "cluster balance off");

        assertThat(move).failsWithin(LONG).withThrowableThat().withMessageContaining("Balancing was switched off.");
        assertThat(shards("slow")).containsExactly(1);
        assertThat(run(0, "cluster balance")).contains("balancer off", "was cancelled");
        assertThat(run(0, "cluster balance on -o json")).containsPattern("enabled.*true");
    }
}
