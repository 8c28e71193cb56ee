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
import io.millrace.client.QueueHandler;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.RetryAfterException;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.JobLedger;
import io.millrace.it.load.PlainWorker;
import io.millrace.it.load.QueueWatch;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * What work queues elsewhere lose, do twice or hold up, on three brokers, with a figure for each.
 */
@Nightly
@Timeout(1_800)
class QueuePainsIT {
    private static final int MESSAGES = 4_000;
    private static final int KEYS = 400;
    private static final int WORK_MILLIS = 20;
    private static final Duration PATIENCE = Duration.ofMinutes(2).plusMillis(50L * MESSAGES);

    @TempDir
    static Path directory;

    private static ForkedCluster cluster;
    private static MillraceClient client;

    @BeforeAll
    static void start() {
        cluster = ForkedCluster.in(directory).start();
        client = Millrace.connect(cluster.bootstrap());
    }

    @BeforeEach
    void awaitHealthy() {
        cluster.repair();
        cluster.awaitHealthy();
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    private static void queue(String name, int partitions, QueueSettings settings) {
        cluster.createTopic(NewTopic.of(name, partitions).replicatedBy(3));
        client.queues().create(name, name, true, settings);
    }

    /** Values 0 to {@code count} - 1, of keys n mod {@code keys}. */
    private static void publish(String topic, int count, int keys) {
        AtomicReference<Throwable> failure = new AtomicReference<>();
        try (Producer producer = client.newProducer()) {
            for (int n = 0; n < count; n++) {
                byte[] key = ("k" + n % keys).getBytes(UTF_8);
                producer.send(
                        ProducerRecord.of(topic, key, Integer.toString(n).getBytes(UTF_8)),
                        (metadata, error) -> failure.compareAndSet(null, error));
            }
            producer.flush();
        }
        assertThat(failure.get()).isNull();
    }

    private static int number(QueueMessage message) {
        return Integer.parseInt(new String(Objects.requireNonNull(message.value()), UTF_8));
    }

    private static long acked(String queue) {
        return client.queues().describe(queue).partitions().stream()
                .mapToLong(QueueDescription.Partition::acked)
                .sum();
    }

    private static double seconds(long fromNanos) {
        return (System.nanoTime() - fromNanos) / 1e9;
    }

    private static Set<Integer> numbers(int count, int divisor) {
        return IntStream.range(0, count).filter(n -> n % divisor == 0).boxed().collect(Collectors.toSet());
    }

    @Test
    void aJobTenTimesItsLeaseLongIsDeliveredOnce() throws Exception {
        Duration lease = Duration.ofSeconds(4); // a busy machine stands still for a good part of one
        queue("long", 1, QueueSettings.DEFAULT.withLease(lease));
        publish("long", 1, 1);
        AtomicInteger deliveries = new AtomicInteger();
        CountDownLatch isDone = new CountDownLatch(1);
        long begin = System.nanoTime();
        QueueHandler handler = message -> {
            deliveries.incrementAndGet();
            TimeUnit.NANOSECONDS.sleep(10 * lease.toNanos());
            isDone.countDown();
        };
        try (QueueWorker one = client.work("long").handle(handler);
                QueueWorker other = client.work("long").handle(handler)) {
            assertThat(isDone.await(120, TimeUnit.SECONDS)).isTrue();
            QueueWatch.awaitDone(client, "long", PATIENCE);
            assertThat(one).isNotSameAs(other);
        }
        assertThat(deliveries).hasValue(1);
        System.out.printf(
                "queue: a job of %.1f s under a lease of %.1f s was delivered once%n",
                seconds(begin), lease.toMillis() / 1e3);
    }

    @Test
    void ofAKeyOneIsOutAtATimeWhateverTheWorkersDo() throws Exception {
        queue(
                "keys",
                1,
                QueueSettings.DEFAULT
                        .withLease(Duration.ofSeconds(6))
                        .withMaxFailures(4)
                        .withRetries(QueueSettings.Backoff.FIXED, Duration.ofMillis(20), Duration.ofMillis(20)));
        publish("keys", MESSAGES, KEYS);
        JobLedger ledger = new JobLedger(KEYS);
        CountDownLatch isHeld = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        AtomicInteger atWork = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        QueueHandler handler = message -> {
            int number = number(message);
            if (number == 1) { // holds up its key, and no other
                isHeld.countDown();
                release.await();
            }
            most.accumulateAndGet(atWork.incrementAndGet(), Math::max);
            try {
                TimeUnit.MILLISECONDS.sleep(ThreadLocalRandom.current().nextInt(WORK_MILLIS));
                if (!ledger.work("java", number, message.attempt(), Long.MAX_VALUE / 2)) {
                    throw new IllegalStateException("no luck");
                }
            } finally {
                atWork.decrementAndGet();
            }
        };
        List<String> brokers = cluster.ids().stream().map(cluster::bootstrap).toList();
        int ofOneKey = (MESSAGES - 2) / KEYS + 1;
        long begin = System.nanoTime();
        try (QueueWorker _ = client.work("keys").concurrency(200).handle(handler)) {
            isHeld.await();
            try (PlainWorker _ = new PlainWorker("plain", "keys", brokers, ledger)) {
                QueueWatch.await(client, "keys", PATIENCE, () -> pending("keys") == ofOneKey);
                release.countDown();
                QueueWatch.awaitDone(client, "keys", PATIENCE);
            }
        }
        assertThat(ledger.wrong()).isEmpty();
        System.out.printf(
                "queue: %,d messages of %,d keys in one partition, %d at work at most, took %.1f s: of a key one at a time and in order; one that was held delayed no other%n",
                MESSAGES, KEYS, most.get(), seconds(begin));
    }

    private static long pending(String queue) {
        return client.queues().describe(queue).partitions().stream()
                .mapToLong(QueueDescription.Partition::pending)
                .sum();
    }

    @Test
    void whatFailsTooOftenIsDeadAndNowhereElseThoughLeadersDie() {
        queue(
                "poison",
                6,
                QueueSettings.DEFAULT
                        .withLease(Duration.ofSeconds(6))
                        .withMaxFailures(5)
                        .withRetries(QueueSettings.Backoff.FIXED, Duration.ofMillis(200), Duration.ofMillis(200)));
        publish("poison", MESSAGES, KEYS);
        Set<Integer> poison = numbers(MESSAGES, 20);
        long begin = System.nanoTime();
        int kills = 0;
        try (QueueWorker _ = client.work("poison").concurrency(20).handle(message -> {
            TimeUnit.MILLISECONDS.sleep(ThreadLocalRandom.current().nextInt(WORK_MILLIS));
            if (poison.contains(number(message))) {
                throw new IllegalStateException("poison");
            }
        })) {
            for (int part = 1; part <= 2; part++) {
                long wanted = part * (long) (MESSAGES - poison.size()) / 4;
                QueueWatch.await(client, "poison", PATIENCE, () -> acked("poison") >= wanted);
                int leader =
                        cluster.leader("poison", ThreadLocalRandom.current().nextInt(6));
                if (leader > 0) {
                    cluster.kill(leader);
                    kills++;
                    cluster.repair();
                    cluster.awaitHealthy();
                }
            }
            QueueWatch.awaitDone(client, "poison", PATIENCE);
        }
        List<BrowsedMessage> dead = client.queues().dead("poison", 2 * MESSAGES);
        assertThat(dead.stream().map(each -> number(each.message())).toList())
                .containsExactlyInAnyOrderElementsOf(poison);
        assertThat(acked("poison")).isEqualTo(MESSAGES - poison.size());
        System.out.printf(
                "queue: %,d messages, %,d of them over the limit, %d leaders killed, %.1f s: each done or dead, never both or neither%n",
                MESSAGES, poison.size(), kills, seconds(begin));
    }

    @Test
    void whatWasNotAckedComesAgainAfterTheLeaderDiedAndNothingElse() {
        // By then all of them were handed out once, and their leader is dead.
        Duration untilThen =
                Duration.ofSeconds(2).plus(Duration.ofMillis(MESSAGES).dividedBy(10));
        queue("scattered", 6, QueueSettings.DEFAULT.withLease(Duration.ofSeconds(6)));
        publish("scattered", MESSAGES, MESSAGES);
        Set<Integer> open = numbers(MESSAGES, 2);
        Set<Integer> again = new ConcurrentSkipListSet<>();
        AtomicBoolean isMoved = new AtomicBoolean();
        long begin = System.nanoTime();
        try (QueueWorker _ = client.work("scattered").concurrency(20).handle(message -> {
            int number = number(message);
            if (isMoved.get()) {
                again.add(number);
            } else if (open.contains(number)) {
                throw RetryAfterException.notYet("not in this term", untilThen);
            }
        })) {
            QueueWatch.await(client, "scattered", PATIENCE, () -> acked("scattered") == MESSAGES - open.size());
            cluster.kill(cluster.awaitLeader("scattered", 0));
            isMoved.set(true);
            QueueWatch.awaitDone(client, "scattered", PATIENCE);
        }
        assertThat(again.equals(open))
                .as("all that were not acked, and no other")
                .isTrue();
        System.out.printf(
                "queue: %,d of %,d acked here and there; when their leader had died exactly the other %,d came again, %.1f s%n",
                MESSAGES - open.size(), MESSAGES, open.size(), seconds(begin));
    }
}
