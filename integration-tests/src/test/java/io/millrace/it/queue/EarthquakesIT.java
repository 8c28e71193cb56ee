package io.millrace.it.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueReason;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.Queues;
import io.millrace.client.StartAt;
import io.millrace.it.load.QueueWatch;
import io.millrace.it.load.Tower;
import io.millrace.testing.FullStage;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The earthquakes of a week of 2018 (USGS, public domain) as jobs: the strongest first, some fail for a while, some until somebody has repaired what they need; then the last hour once more. All counts are known
 * beforehand.
 */
@FullStage
@Timeout(600)
class EarthquakesIT {
    private static final String TOPIC = "earthquakes";
    private static final String QUEUE = "alerts";
    private static final int PARTITIONS = 3;
    private static final int MAX_FAILURES = 4;
    private static final Duration FIRST_PAUSE = Duration.ofMillis(50);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static final QueueSettings SETTINGS = QueueSettings.DEFAULT
            .withKeyed(false)
            .withLookAhead(10_000)
            .withMaxFailures(MAX_FAILURES)
            .withRetries(QueueSettings.Backoff.EXPONENTIAL, FIRST_PAUSE, Duration.ofSeconds(1));

    /** @param millis when it was, as if the last one had been a moment ago */
    private record Quake(int number, String line, double magnitude, long millis) {
        /** Four for each step of magnitude. */
        int priority() {
            return (int) Math.max(0, Math.min(31, Math.round(magnitude * 4)));
        }

        /** How often it fails before it succeeds; the others fail until the repair. */
        int failures() {
            return number % 50 == 0 ? Integer.MAX_VALUE : number % 10 == 0 ? 2 : 0;
        }
    }

    private record Handled(Quake quake, int partition, int attempt, long nanos) {}

    private final List<Quake> quakes = new ArrayList<>();
    private final ConcurrentLinkedQueue<Handled> handled = new ConcurrentLinkedQueue<>();
    private final Map<Integer, Long> failedNanos = new ConcurrentHashMap<>();
    private final ConcurrentLinkedQueue<String> wrong = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isRepaired = new AtomicBoolean();

    @Test
    void eachIsHandledAsItShouldBe(@TempDir Path directory) throws Exception {
        read();
        try (TestBroker broker = TestBroker.start(directory);
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.port("grpc"))) {
            client.admin().createTopic(NewTopic.of(TOPIC, PARTITIONS));
            publish(client);
            client.queues().create(QUEUE, TOPIC, true, SETTINGS.withPaused(true));
            try (QueueWorker _ = client.work(QUEUE).handle(this::handle)) {
                await().atMost(PATIENCE).until(() -> waiting(client) == quakes.size());
                client.queues().alter(QUEUE, SETTINGS);
                QueueWatch.awaitDone(client, QUEUE, PATIENCE);

                int hopeless = count(Integer.MAX_VALUE);
                int slow = count(2);
                int overtaken = overtaken();
                assertThat(wrong).isEmpty();
                assertThat(overtaken).as("one in a hundred is the oldest").isLessThanOrEqualTo(quakes.size() / 50);
                assertThat(handled).hasSize(quakes.size() + 2 * slow + (MAX_FAILURES - 1) * hopeless);
                assertThat(sum(client, true)).isEqualTo(hopeless);
                assertThat(sum(client, false)).isEqualTo(quakes.size() - hopeless);

                isRepaired.set(true);
                handled.clear();
                assertThat(client.queues().redrive(QUEUE, Queues.Redrive.ALL)).isEqualTo(hopeless);
                await().atMost(PATIENCE).until(() -> sum(client, false) == quakes.size());
                assertThat(handled).hasSize(hopeless);
                assertThat(sum(client, true)).isZero();

                handled.clear();
                long hourBefore = quakes.get(quakes.size() - 1).millis()
                        - Duration.ofHours(1).toMillis();
                long ofLastHour = quakes.stream()
                        .filter(quake -> quake.millis() >= hourBefore)
                        .count();
                client.queues().rewind(QUEUE, StartAt.time(Instant.ofEpochMilli(hourBefore)));
                await().atMost(PATIENCE).until(() -> sum(client, false) == quakes.size() + ofLastHour);
                QueueWatch.awaitDone(client, QUEUE, PATIENCE);
                assertThat(handled)
                        .hasSize((int) ofLastHour)
                        .allMatch(one -> one.quake().millis() >= hourBefore && one.attempt() > 1);
                System.out.printf(
                        "queue: %,d earthquakes, the strongest first but for %d; %d tried again after growing pauses, %d dead after %d failures and done when redriven; the last hour, %d of them, done once more%n",
                        quakes.size(), overtaken, slow, hopeless, MAX_FAILURES, ofLastHour);
            }
        }
    }

    private void read() throws IOException {
        List<String> lines;
        try (InputStream file = Objects.requireNonNull(getClass().getResourceAsStream("earthquakes.ndjson.gz"));
                BufferedReader text = new BufferedReader(new InputStreamReader(new GZIPInputStream(file), UTF_8))) {
            lines = text.lines().toList();
        }
        long shift = System.currentTimeMillis() - millis(lines.get(lines.size() - 1));
        for (String line : lines) {
            String magnitude = Tower.field(line, "mag");
            quakes.add(new Quake(
                    quakes.size(),
                    line,
                    magnitude.equals("null") ? 0 : Double.parseDouble(magnitude),
                    millis(line) + shift));
        }
    }

    private static long millis(String line) {
        return Long.parseLong(Tower.field(line, "time"));
    }

    private void publish(MillraceClient client) {
        try (Producer producer = client.newProducer()) {
            for (Quake quake : quakes) {
                producer.send(
                        ProducerRecord.of(
                                        TOPIC,
                                        Integer.toString(quake.number()).getBytes(UTF_8),
                                        quake.line().getBytes(UTF_8))
                                .atTime(quake.millis())
                                .withPriority(quake.priority()),
                        (metadata, error) -> {});
            }
            producer.flush();
        }
    }

    private void handle(QueueMessage message) {
        int number = Integer.parseInt(new String(Objects.requireNonNull(message.key()), UTF_8));
        Quake quake = quakes.get(number);
        if (!quake.line().equals(new String(Objects.requireNonNull(message.value()), UTF_8))) {
            wrong.add("not what was published: " + number);
        }
        handled.add(new Handled(quake, message.partition(), message.attempt(), System.nanoTime()));
        Long failed = failedNanos.remove(number);
        long pause = FIRST_PAUSE.toNanos() << Math.max(0, message.failures() - 1);
        if (failed != null && !isRepaired.get() && System.nanoTime() - failed < pause) {
            wrong.add(number + " came again too early, after " + message.failures() + " failures");
        }
        if (message.failures() < quake.failures() && !isRepaired.get()) {
            failedNanos.put(number, System.nanoTime());
            throw new IllegalStateException("no line to the " + (quake.failures() > 2 ? "siren" : "press"));
        }
    }

    /** How many went out for the first time though a stronger one of their partition was still waiting. */
    private int overtaken() {
        Map<Integer, List<Quake>> first = new HashMap<>();
        handled.stream()
                .filter(one -> one.attempt() == 1)
                .forEach(one -> first.computeIfAbsent(one.partition(), any -> new ArrayList<>())
                        .add(one.quake()));
        int overtaken = 0;
        for (List<Quake> inOrder : first.values()) {
            int strongest = 0;
            for (int i = inOrder.size() - 1; i >= 0; i--) {
                overtaken += inOrder.get(i).priority() < strongest ? 1 : 0;
                strongest = Math.max(strongest, inOrder.get(i).priority());
            }
        }
        return overtaken;
    }

    private int count(int failures) {
        return (int)
                quakes.stream().filter(quake -> quake.failures() == failures).count();
    }

    private static long waiting(MillraceClient client) {
        return client.queues().explain(QUEUE).stream()
                .mapToLong(QueueReason::waiting)
                .sum();
    }

    /** Dead ones, or what was done. */
    private static long sum(MillraceClient client, boolean dead) {
        return client.queues().describe(QUEUE).partitions().stream()
                .mapToLong(dead ? QueueDescription.Partition::dead : QueueDescription.Partition::acked)
                .sum();
    }
}
