package io.millrace.it.load;

import io.millrace.client.ClientConfig;
import io.millrace.client.Consumer;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.TopicPartition;
import io.millrace.it.check.History;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Producers, readers that follow, and a group that commits, all over one topic, each with a client of its own. {@link #finish} ends them and then reads the whole topic into the {@link History}.
 */
public final class Workload implements AutoCloseable {
    /**
     * How much of it there is.
     *
     * @param rate sends per second, of each producer
     * @param largeRate how many of these have, on average, a value of 100 to 300 KiB instead of {@code valueBytes}
     */
    public record Size(int producers, int readers, int partitions, int keys, int rate, int valueBytes, int largeRate) {
        public Size(int producers, int readers, int partitions, int keys, int rate, int valueBytes) {
            this(producers, readers, partitions, keys, rate, valueBytes, 0);
        }
    }

    private final String bootstrap;
    private final UnaryOperator<ClientConfig.Builder> config;
    private final String topic;
    private final Size size;
    private final History history = new History();
    private final Gaps gaps;
    private final AckTimes ackTimes = new AckTimes();
    private final List<Worker> producers = new ArrayList<>();
    private final List<Worker> readers = new ArrayList<>();

    public Workload(String bootstrap, String topic, Size size) {
        this(bootstrap, topic, size, client -> client);
    }

    /** @param forwarded its clients talk to the bootstrap brokers alone */
    public Workload(String bootstrap, boolean forwarded, String topic, Size size) {
        this(bootstrap, topic, size, client -> client.forward(forwarded));
    }

    /** @param config adds to the configuration of all clients */
    public Workload(String bootstrap, String topic, Size size, UnaryOperator<ClientConfig.Builder> config) {
        this.bootstrap = bootstrap;
        this.config = config;
        this.topic = topic;
        this.size = size;
        this.gaps = new Gaps(size.partitions());
    }

    /** Begins; the topic is there. */
    public void start() {
        for (int i = 0; i < size.readers(); i++) {
            readers.add(new FollowingReader(client(), topic, "reader-" + i, history));
        }
        readers.add(new GroupReader(client(), topic, "group", history));
        for (int i = 0; i < size.producers(); i++) {
            producers.add(new PacedProducer(client(), topic, i, size, history, gaps, ackTimes));
        }
        gaps.begin();
        readers.forEach(Worker::start);
        producers.forEach(Worker::start);
    }

    private MillraceClient client() {
        return Millrace.connect(
                config.apply(ClientConfig.builder().bootstrap(bootstrap).requestTimeout(Duration.ofSeconds(10)))
                        .build());
    }

    public Gaps gaps() {
        return gaps;
    }

    public AckTimes ackTimes() {
        return ackTimes;
    }

    public History history() {
        return history;
    }

    /** Lets it run for a while. */
    public void runFor(Duration duration) {
        Worker.nap(duration.toMillis());
    }

    /** Waits until every partition has had an acknowledgement again; returns how long that took, in milliseconds. */
    public long awaitProgress(Duration deadline) {
        long begin = System.nanoTime();
        while (!gaps.allSince(begin)) {
            if (System.nanoTime() - begin > deadline.toNanos()) {
                throw new IllegalStateException("no acknowledgement on every partition within " + deadline);
            }
            Worker.nap(5);
        }
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
    }

    /** The key of some of its records, as {@link History.Send} names them. */
    public static byte[] key(int producer, int key) {
        return Values.key(producer, key);
    }

    /** Ends the producers, lets the readers come to the end, and reads everything once more. The cluster is whole. Called again, it only reads. */
    public void finish() {
        producers.forEach(Worker::finish);
        readers.forEach(Worker::finish);
        readAll();
    }

    private void readAll() {
        List<TopicPartition> partitions = IntStream.range(0, size.partitions())
                .mapToObj(each -> new TopicPartition(topic, each))
                .toList();
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        try (MillraceClient client = client();
                Consumer consumer = client.newConsumer()) {
            consumer.assign(partitions);
            consumer.seekToStart(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                if (System.nanoTime() > deadline) {
                    throw new IllegalStateException("the topic could not be read to its end, " + ends);
                }
                consumer.poll(Duration.ofMillis(200)).forEach(record -> history.read(Values.seen(record)));
            }
            client.admin().positions(GroupReader.GROUP, topic).forEach(each -> {
                if (each.position() >= 0) {
                    history.position(new History.Position(
                            each.topicPartition().partition(), each.position(), History.Kind.FOUND));
                }
            });
        } catch (MillraceException e) {
            throw new IllegalStateException("the topic cannot be read in the end", e);
        }
    }

    @Override
    public void close() {
        producers.forEach(Worker::close);
        readers.forEach(Worker::close);
    }
}
