package io.millrace.it.mirror;

import static io.millrace.it.mirror.KafkaClients.get;
import static io.millrace.it.mirror.Migration.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.GroupPosition;
import io.millrace.client.PartitionDescription;
import io.millrace.error.ErrorCode;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Meanwhile;
import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Leaders of three brokers and Kafka are killed, and a partition moves, while a link copies records and offsets. */
@Nightly
@Timeout(1800)
final class MirrorCrashesIT {
    private static final String NAME = "crashes";
    private static final int PARTITIONS = 4;
    private static final int KILLS = TestSize.of(2, 8);
    private static final int KILLS_FOR_EACH_OF_KAFKA = 4;

    private final AtomicInteger samples = new AtomicInteger();

    @Test
    void theCopyStaysEqualAndNoOffsetExceedsTheLogEnd(@TempDir Path directory) throws IOException {
        try (Migration migration = new Migration(directory, 3, kafka -> kafka).startBrokers()) {
            migration.source.createTopic(NAME, PARTITIONS);
            migration.link(NAME);
            try (Meanwhile plain = Meanwhile.run("plain", goesOn -> writeAndCommit(migration.source, goesOn));
                    Meanwhile transactions =
                            Meanwhile.run("transactions", goesOn -> transact(migration.source, goesOn));
                    Meanwhile sampler = Meanwhile.run("sampler", goesOn -> sample(migration.cluster, goesOn))) {
                migration.await("the first offsets", () -> assertThat(samples).hasPositiveValue());
                injectFaults(migration);
                Stream.of(plain, transactions, sampler).forEach(Meanwhile::finish);
            }
            // Ends a transaction that a kill has left open.
            migration.source.transactionalProducer(NAME).close();
            migration.await(
                    "the whole copy",
                    () -> assertThat(migration.partitions(NAME))
                            .map(PartitionDescription::logEnd)
                            .isEqualTo(migration.source.ends(NAME)));
            migration.awaitCommitted(NAME, NAME);
            migration.cluster.awaitWhole();

            migration.assertEqualRecords(NAME);
            migration.millrace("mirror", "verify", NAME);
            migration.millrace("verify", "--deep");
        }
    }

    private static void injectFaults(Migration migration) {
        ForkedCluster cluster = migration.cluster;
        for (int kill = 0; kill < KILLS; kill++) {
            int victim = kill % 2 == 0 ? cluster.awaitLeader(NAME, kill / 2 % PARTITIONS) : migration.metadataLeader();
            cluster.kill(victim);
            awaitProgress(migration);
            cluster.restart(victim);
            if (kill % KILLS_FOR_EACH_OF_KAFKA == 0) {
                migration.kafka.kill(1);
                migration.kafka.restart(1);
            }
            cluster.awaitHealthy();
            if (kill == KILLS / 2) {
                move(migration);
            }
            awaitProgress(migration);
        }
    }

    private static void move(Migration migration) {
        migration.cluster.awaitWhole();
        int from = migration.partitions(NAME).get(0).shard();
        int to = migration.partitions(NAME).stream()
                .map(PartitionDescription::shard)
                .filter(shard -> shard != from)
                .findAny()
                .orElseThrow();
        migration.cluster.admin().balancing().moveTopic(NAME, List.of(0), to);
        migration.await(
                "the move",
                () -> assertThat(migration.partitions(NAME).get(0).shard()).isEqualTo(to));
    }

    /** Waits until every partition has a record that was written after this call. */
    private static void awaitProgress(Migration migration) {
        List<Long> ends = migration.source.ends(NAME);
        migration.await(
                "new records",
                () -> assertThat(migration.partitions(NAME))
                        .allSatisfy(one -> assertThat(one.logEnd()).isGreaterThan(ends.get(one.partition()))));
    }

    /** The group commits the end of the source, which is usually above that of the mirror. */
    private static void writeAndCommit(KafkaClients source, BooleanSupplier goesOn) {
        try (var producer = source.producer("linger.ms=50")) {
            for (long number = 0; goesOn.getAsBoolean(); number += 20) {
                get(send(producer, number, 20));
                if (number % 200 == 0) {
                    source.commit(NAME, NAME, source.ends(NAME));
                }
            }
        }
    }

    private static void transact(KafkaClients source, BooleanSupplier goesOn) {
        SplittableRandom random = new SplittableRandom(1);
        while (goesOn.getAsBoolean()) {
            try (var producer = source.producer("transactional.id=" + NAME, "linger.ms=100")) {
                producer.initTransactions();
                while (goesOn.getAsBoolean()) {
                    producer.beginTransaction();
                    get(send(producer, random.nextInt(), 20));
                    if (random.nextInt(3) == 0) {
                        producer.abortTransaction();
                    } else {
                        producer.commitTransaction();
                    }
                }
            } catch (KafkaException expected) {
                // Kafka was killed. The next producer ends the transaction.
            }
        }
    }

    /** Returns the result of the last record. */
    private static Future<RecordMetadata> send(KafkaProducer<String, String> producer, long first, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> producer.send(KafkaClients.numbered(NAME, i % PARTITIONS, first + i)))
                .toList()
                .get(count - 1);
    }

    private void sample(ForkedCluster cluster, BooleanSupplier goesOn) {
        eventually("the end of the test")
                .atMost(Duration.ofHours(1))
                .ignoreExceptionsMatching(Failures.retriableOr(ErrorCode.UNKNOWN_TOPIC, ErrorCode.UNKNOWN_GROUP))
                .until(() -> {
                    for (GroupPosition one : cluster.admin().positions(NAME, NAME)) {
                        if (one.position() >= 0) {
                            assertThat(one.position()).as("%s", one).isLessThanOrEqualTo(one.logEnd());
                            samples.incrementAndGet();
                        }
                    }
                    return !goesOn.getAsBoolean();
                });
    }
}
