package io.millrace.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.PoisonException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** Leaves a group with lag and a queue with ready, delayed and dead messages, to explore in the console. */
record Exhibits(MillraceClient client, List<Flight> flights) {
    static final String TOPIC = "delays";
    static final String GROUP = "departure-board";
    static final String QUEUE = "rebookings";

    private static final int PARTITIONS = 3;
    private static final int LATE_MINUTES = 120;
    private static final int PROCESSED = 200;
    private static final int READY = 100;
    private static final int DELAYED = 20;
    private static final int FAILING_EACH = 10;

    /** The records have the current time, since those of the flights would show a lag of decades. */
    void create() throws IOException, InterruptedException {
        List<Flight> late = flights.stream()
                .filter(flight -> flight.delayMinutes() >= LATE_MINUTES)
                .toList();
        client.admin().createTopic(NewTopic.of(TOPIC, PARTITIONS));
        client.queues().create(QUEUE, TOPIC, true, QueueSettings.DEFAULT);
        publish(late.subList(0, PROCESSED), UnaryOperator.identity());
        process();
        client.groups()
                .claim(
                        GROUP,
                        IntStream.range(0, PARTITIONS)
                                .mapToObj(number -> new TopicPartition(TOPIC, number))
                                .toList(),
                        StartAt.end());
        publish(late.subList(PROCESSED, PROCESSED + READY), UnaryOperator.identity());
        publish(
                late.subList(PROCESSED + READY, PROCESSED + READY + DELAYED),
                record -> record.deliveredAfter(Duration.ofHours(6)));
    }

    private void publish(List<Flight> some, UnaryOperator<ProducerRecord> terms) {
        try (Producer producer = client.newProducer()) {
            some.stream()
                    .map(flight -> ProducerRecord.of(TOPIC, flight.origin().getBytes(UTF_8), flight.json()))
                    .map(record -> producer.send(terms.apply(record)))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private void process() throws IOException, InterruptedException {
        CountDownLatch open = new CountDownLatch(PROCESSED);
        AtomicInteger handled = new AtomicInteger();
        QueueWorker worker = client.work(QUEUE).concurrency(16).handle(message -> {
            int number = handled.incrementAndGet();
            open.countDown();
            if (number % FAILING_EACH == 0) {
                throw new PoisonException(
                        number % 3 == 0 ? "The passenger list is missing" : "No seats are left on later flights");
            }
        });
        try (worker) {
            if (!open.await(1, TimeUnit.MINUTES)) {
                throw new IOException("the queue " + QUEUE + " did not deliver its messages within a minute");
            }
        }
    }
}
