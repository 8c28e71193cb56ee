package io.millrace.it.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.BrowsedMessage;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.JobLedger;
import io.millrace.it.load.Meanwhile;
import io.millrace.it.load.PlainWorker;
import io.millrace.it.load.QueueWatch;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Workers of a queue over three brokers that are killed one after the other: some on the Java client, some on plain gRPC. Every message that was confirmed ends as done or dead, in one of them; nothing that was
 * acknowledged comes again; no two workers are at a key; each key's order holds.
 */
@Nightly
@Timeout(600)
class QueueIT {
    private static final int KEYS = 50;
    private static final int PARTITIONS = 6;
    private static final int AHEAD = 500;

    /** Done while a broker is dead. */
    private static final int JOBS = 500;

    private static final Duration LEASE = Duration.ofSeconds(6);

    private final JobLedger ledger = new JobLedger(KEYS);
    private final Set<Long> confirmed = new ConcurrentSkipListSet<>();

    @Test
    void nothingIsLostNorDoneTwiceAtATimeWhileBrokersDie(@TempDir Path directory) throws Exception {
        try (ForkedCluster cluster = ForkedCluster.in(directory).start();
                MillraceClient client = Millrace.connect(cluster.bootstrap())) {
            cluster.awaitHealthy();
            cluster.createTopic(NewTopic.of("jobs", PARTITIONS).replicatedBy(3));
            client.queues()
                    .create(
                            "q",
                            "jobs",
                            true,
                            QueueSettings.DEFAULT
                                    .withLease(LEASE)
                                    .withMaxFailures(4)
                                    .withRetries(
                                            QueueSettings.Backoff.EXPONENTIAL,
                                            Duration.ofMillis(50),
                                            Duration.ofSeconds(1)));
            List<String> brokers =
                    cluster.ids().stream().map(cluster::bootstrap).toList();
            try (Meanwhile producing = Meanwhile.run("producer", goesOn -> produce(client, goesOn));
                    PlainWorker one = new PlainWorker("plain-1", "q", brokers, ledger);
                    PlainWorker two = new PlainWorker("plain-2", "q", brokers, ledger);
                    QueueWorker three = client.work("q").concurrency(4).handle(message -> handle("java", message))) {
                awaitMore(client);
                for (int broker : cluster.ids()) {
                    cluster.kill(broker);
                    awaitMore(client);
                    cluster.repair();
                }
                producing.finish();
                QueueWatch.awaitDone(client, "q", Duration.ofMinutes(4));
                assertThat(List.of(one, two, three)).doesNotContainNull();
            }
            assertThat(ledger.wrong()).isEmpty();
            List<BrowsedMessage> dead = client.queues().dead("q", 100_000);
            long acked = client.queues().describe("q").partitions().stream()
                    .mapToLong(QueueDescription.Partition::acked)
                    .sum();
            Set<Long> given = new HashSet<>();
            dead.forEach(each -> given.add(number(each.message())));
            assertThat(given)
                    .hasSize(dead.size())
                    .containsAll(confirmed.stream()
                            .filter(number -> number % JobLedger.POISON == 0)
                            .toList());
            assertThat(acked + dead.size())
                    .as("done and dead, of what was confirmed and perhaps more")
                    .isGreaterThanOrEqualTo(confirmed.size());
            System.out.printf(
                    "queue: %,d messages, %,d done, %,d dead, while each of three brokers was killed%n",
                    confirmed.size(), acked, dead.size());
        }
    }

    private void awaitMore(MillraceClient client) {
        int before = ledger.done();
        QueueWatch.await(client, "q", Duration.ofMinutes(2), () -> ledger.done() >= before + JOBS);
    }

    private void produce(MillraceClient client, BooleanSupplier goesOn) {
        try (Producer producer = client.newProducer()) {
            long next = 0;
            while (goesOn.getAsBoolean()) {
                for (long number : LongStream.range(next, next + 10).toArray()) {
                    producer.send(
                            ProducerRecord.of(
                                    "jobs",
                                    ("k" + number % KEYS).getBytes(UTF_8),
                                    Long.toString(number).getBytes(UTF_8)),
                            (metadata, error) -> {
                                if (error == null) {
                                    confirmed.add(number);
                                }
                            });
                }
                next += 10;
                do { // as slow as the workers, whatever the machine has to do besides
                    LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
                } while (next - next / 10 > ledger.done() + AHEAD && goesOn.getAsBoolean());
            }
            producer.flush();
        }
    }

    private void handle(String worker, QueueMessage message) {
        boolean isDone = ledger.work(worker, number(message), message.attempt(), System.nanoTime() + LEASE.toNanos());
        if (!isDone) {
            throw new IllegalStateException("no luck");
        }
    }

    private static long number(QueueMessage message) {
        return Long.parseLong(new String(Objects.requireNonNull(message.value()), UTF_8));
    }
}
