package io.millrace.it.faults.workload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.it.cluster.Credentials;
import io.millrace.it.faults.testbed.Activity;
import io.millrace.it.faults.testbed.Records;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.it.load.Gaps;
import io.millrace.it.load.JobLedger;
import io.millrace.it.load.PlainWorker;
import io.millrace.it.load.QueueWatch;
import io.millrace.it.load.Told;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A queue with keys, delays and TTLs, whose workers are sometimes slow or fail. A {@link JobLedger} checks each delivery.
 * In the end every message is either acked or dead.
 */
public final class KeyedQueue extends Activity {
    private static final Duration LEASE = Duration.ofSeconds(6);
    private static final int PARTITIONS = 3;
    private static final int KEYS = 40;

    private final String queue;
    private final Gaps gaps = new Gaps(PARTITIONS);
    private final JobLedger ledger = new JobLedger(KEYS, gaps::standstillMillis);
    private final Set<Long> confirmed = ConcurrentHashMap.newKeySet();

    public KeyedQueue(Round round, long seed) {
        super("keyed-queue", round, seed);
        queue = createTopic("jobs", PARTITIONS, Map.of());
    }

    @Override
    public void start() {
        QueueSettings settings = QueueSettings.DEFAULT
                .withLease(LEASE)
                .withMaxFailures(4)
                .withRetries(QueueSettings.Backoff.EXPONENTIAL, Duration.ofMillis(50), Duration.ofSeconds(1));
        Waits.retry("a queue", () -> testbed.client().queues().createIfAbsent(queue, queue, true, settings));
        Credentials login = testbed.cluster().credentials();
        own(new PlainWorker("grpc", queue, testbed.addresses(), ledger, login::grpcChannel));
        own(new PlainWorker("grpc-2", queue, testbed.addresses(), ledger, login::grpcChannel));
        MillraceClient client = own(testbed.connect(false));
        own(client.work(queue).concurrency(8).handle(this::handle));
        own(own(testbed.connect(true)).work(queue).concurrency(4).handle(this::handle));
        startWriter(running -> {
            try (Producer producer = client.newProducer()) {
                for (long number = 0; running.getAsBoolean(); number++) {
                    send(producer, number);
                    Waits.pause(number % 5 == 0 ? 400 : 0);
                }
            }
        });
    }

    private void send(Producer producer, long number) {
        byte[] value = Long.toString(number).getBytes(UTF_8);
        ProducerRecord record = ProducerRecord.of(queue, ("k" + number % KEYS).getBytes(UTF_8), value);
        if (number % 16 == 5) {
            record = ProducerRecord.of(queue, value, value).deliveredAfter(Duration.ofMillis(random.nextInt(5_000)));
        } else if (number % 16 == 9) {
            record = record.expiresAfter(Duration.ofMillis(random.nextInt(2_000, 5_000)));
        }
        producer.send(record, (stored, error) -> {
            if (stored != null) {
                confirmed.add(number);
                gaps.acknowledged(stored.partition());
            }
        });
    }

    /** One message in two hundred may take longer than its lease, which the client must then extend. */
    private void handle(QueueMessage message) {
        boolean isSlow = random.nextInt(200) == 0;
        long heldUntilNanos = isSlow ? Long.MAX_VALUE / 2 : System.nanoTime() + LEASE.toNanos();
        if (!ledger.work("java", Told.of(message), heldUntilNanos, isSlow ? 2 * LEASE.toNanos() : 2_000_000)) {
            throw new IllegalStateException("a planned failure");
        }
    }

    @Override
    public long progress() {
        return ledger.done();
    }

    @Override
    public void checkThreads() {
        super.checkThreads();
        assertThat(ledger.wrong()).as("deliveries of %s", queue).isEmpty();
    }

    @Override
    public String verify() {
        MillraceClient client = testbed.client();
        QueueWatch.awaitDone(client, queue, Waits.RECOVERY);
        checkThreads();
        List<Long> stored = Records.readAll(client, queue).stream()
                .map(record -> Long.valueOf(Records.text(record.value())))
                .toList();
        assertThat(stored).as("stored messages").doesNotHaveDuplicates().containsAll(confirmed);
        List<Long> dead =
                Waits.retry("the dead messages", () -> client.queues().dead(queue, Integer.MAX_VALUE)).stream()
                        .map(one -> Told.of(one.message()).number())
                        .toList();
        assertThat(dead)
                .as("dead messages")
                .doesNotHaveDuplicates()
                .isSubsetOf(stored)
                .noneMatch(ledger::isAcked)
                .containsAll(stored.stream()
                        .filter(number -> number % JobLedger.POISON == 0)
                        .toList());
        Records.assertNone(
                "messages that no worker has completed",
                stored.stream()
                        .filter(number -> !ledger.isDone(number) && !dead.contains(number))
                        .toList());
        assertThat(acked(client, queue) + dead.size())
                .as("acked or dead messages")
                .isEqualTo(stored.size());
        return stored.size() + " messages, of which " + dead.size() + " are dead or expired";
    }

    static long acked(MillraceClient client, String queue) {
        return Waits.eventually("the counters of " + queue)
                .until(
                        () -> client.queues().describe(queue).partitions(),
                        all -> all.stream().allMatch(one -> one.problem().isEmpty()))
                .stream()
                .mapToLong(QueueDescription.Partition::acked)
                .sum();
    }
}
