package io.millrace.it.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.testing.CommitSeeds;
import io.millrace.testing.Nightly;
import io.millrace.testing.Sampled;
import io.millrace.testing.TestSize;
import io.millrace.testkit.MillraceExtension;
import io.millrace.testkit.Sandbox;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Messages that are published for some time in the next 30 days, with a real broker and a turned clock: none comes early, none is lost, and those that wait take no memory.
 */
@Nightly
@Sampled
@Timeout(3_600)
@ExtendWith(MillraceExtension.class)
class DelayedMessagesIT {
    private static final int MESSAGES = TestSize.of(20_000, 1_000_000);
    private static final long SEED = CommitSeeds.of(DelayedMessagesIT.class, 1);
    private static final Duration SPAN = Duration.ofDays(30);

    /** In which the clock is turned, once all that was handed out is settled: it is longer than a lease. */
    private static final Duration STEP = Duration.ofDays(3);

    /** Of the memory of broker, client and test together. */
    private static final long MAX_GROWTH = 64 << 20;

    private static final Duration PATIENCE = Duration.ofSeconds(60).plusMillis(MESSAGES);

    /** By the number of a message. */
    private final int[] delaySeconds = new int[MESSAGES];

    private final AtomicIntegerArray times = new AtomicIntegerArray(MESSAGES);
    private final AtomicInteger done = new AtomicInteger();
    private final AtomicInteger early = new AtomicInteger();

    private final AtomicInteger again = new AtomicInteger();

    @Test
    void eachComesWhenItIsDueAndNoneTakesMemoryUntilThen(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("reminders", 3);
        String queue = millrace.name("reminders");
        client.queues().create(queue, topic, true, QueueSettings.DEFAULT.withLease(Duration.ofHours(12)));
        SplittableRandom random = new SplittableRandom(SEED);
        Arrays.setAll(delaySeconds, any -> randomDelaySeconds(random));
        int[] inOrder = delaySeconds.clone();
        Arrays.sort(inOrder);
        try (QueueWorker _ =
                client.work(queue).concurrency(4).handleTogether(500, messages -> handle(millrace, messages))) {
            long heapBefore = liveHeapBytes();
            long begin = System.nanoTime();
            publish(client, topic);
            await().atMost(PATIENCE)
                    .until(() -> count(client, queue, QueueDescription.Partition::returned) == MESSAGES);
            double published = (System.nanoTime() - begin) / 1e9;
            long growth = liveHeapBytes() - heapBefore;
            assertThat(done).hasValue(0);
            begin = System.nanoTime();
            for (Duration turned = STEP; turned.compareTo(SPAN) <= 0; turned = turned.plus(STEP)) {
                millrace.clock().advance(STEP);
                long seconds = turned.toSeconds();
                long due = Arrays.stream(inOrder)
                        .takeWhile(delay -> delay <= seconds)
                        .count();
                await().atMost(PATIENCE).until(() -> done.get() >= due);
                // The next step would end the leases of messages whose acks are still on their way.
                await().atMost(PATIENCE).until(() -> count(client, queue, QueueDescription.Partition::acked) == due);
                await().atMost(PATIENCE)
                        .until(() -> count(client, queue, QueueDescription.Partition::returned) == MESSAGES - due);
            }
            assertThat(done).hasValue(MESSAGES);
            assertThat(early).as("before they were due").hasValue(0);
            assertThat(again).as("twice, though no worker was gone").hasValue(0);
            System.out.printf(
                    "queue: %,d messages for some time in 30 days, -Dmillrace.seed=%d: none early, none lost, none twice; while they waited the heap grew by %.1f MB; %.1f s to publish them, %.1f s for the 30 days%n",
                    MESSAGES, SEED, growth / 1e6, published, (System.nanoTime() - begin) / 1e9);
            assertThat(growth).isLessThan(MAX_GROWTH);
        }
    }

    /** No message is due in the hour after a step, so that only the steps of the clock make messages due. */
    private static int randomDelaySeconds(SplittableRandom random) {
        int step = (int) STEP.toSeconds();
        return step * random.nextInt((int) SPAN.dividedBy(STEP)) + random.nextInt(3_600, step);
    }

    private void publish(MillraceClient client, String topic) {
        try (Producer producer = client.newProducer()) {
            for (int number = 0; number < MESSAGES; number++) {
                byte[] text = Integer.toString(number).getBytes(UTF_8);
                producer.send(
                        ProducerRecord.of(topic, text, text).deliveredAfter(Duration.ofSeconds(delaySeconds[number])),
                        (metadata, error) -> {});
            }
            producer.flush();
        }
    }

    private void handle(Sandbox millrace, List<QueueMessage> messages) {
        long now = millrace.clock().millis();
        for (QueueMessage message : messages) {
            int number = Integer.parseInt(new String(Objects.requireNonNull(message.value()), UTF_8));
            if (now < message.timestampMillis() + delaySeconds[number] * 1_000L) {
                early.incrementAndGet();
            }
            (times.incrementAndGet(number) == 1 ? done : again).incrementAndGet();
        }
    }

    private static long count(MillraceClient client, String queue, ToLongFunction<QueueDescription.Partition> counter) {
        return client.queues().describe(queue).partitions().stream()
                .mapToLong(counter)
                .sum();
    }

    private static long liveHeapBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
