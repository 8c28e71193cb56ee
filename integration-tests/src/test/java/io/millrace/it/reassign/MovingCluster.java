package io.millrace.it.reassign;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.Multisets;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.name.Namespace;
import io.millrace.client.Admin;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.admin.Verification;
import io.millrace.it.check.History;
import io.millrace.it.check.HistoryChecker;
import io.millrace.it.load.Meanwhile;
import io.millrace.it.load.Workload;
import io.millrace.testing.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/**
 * Three brokers in this process, with all listeners, whose partitions move only when a test says so. A
 * {@link Workload} runs on the topic {@value #LOAD}.
 */
public final class MovingCluster implements AutoCloseable {
    static final String LOAD = "load";
    static final NewTopic BULK = NewTopic.of("bulk", 3);
    public static final Duration PATIENCE = Duration.ofMinutes(2);

    final TestCluster cluster;
    final Reassigner mover;
    final MillraceClient client;
    final Workload load;

    private final Workload bulk;

    MovingCluster(Path directory, String... settings) {
        String[] own = {"kafka.port=0", "amqp.port=0", "amqp.management-port=-1"};
        cluster = TestCluster.start(directory, 3, TestBroker.concat(own, settings));
        mover = new Reassigner(cluster.broker(1));
        client = Millrace.connect(bootstrap());
        load = new Workload(bootstrap(), LOAD, new Workload.Size(1, 1, 2, 8, 50, 200));
        bulk = bulkLoad(bootstrap());
        try {
            mover.metadata().scale().setBalancing(false);
            client.admin().createTopic(NewTopic.of(LOAD, 2));
            client.admin().createTopic(BULK);
            // The workloads have clients of their own, and a broker may learn of a topic after its creation is
            // answered.
            eventually("the topics on all brokers")
                    .until(() -> cluster.brokers().stream()
                            .allMatch(one ->
                                    one.broker.core().metadata().image().topic(Namespace.DEFAULT.qualify(BULK.name()))
                                            != null));
            bulk.start();
            load.start();
            load.awaitProgress(PATIENCE);
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** At the large size it adds 0.5 MB/s. It stays in place, because each move would copy all that it has written. */
    static Workload bulkLoad(String bootstrap) {
        return new Workload(
                bootstrap, BULK.name(), new Workload.Size(1, 0, 3, 3, TestSize.of(5, 25), TestSize.of(200, 20_000)));
    }

    static ConditionFactory eventually(String what) {
        return Awaitility.await(what).atMost(PATIENCE).pollInterval(Duration.ofMillis(20));
    }

    static void awaitMore(String what, LongSupplier count) {
        long before = count.getAsLong();
        eventually(what).until(() -> count.getAsLong() > before);
    }

    String bootstrap() {
        return addresses(one -> one.broker.grpcPort());
    }

    String kafka() {
        return addresses(one -> one.port("kafka"));
    }

    private String addresses(ToIntFunction<TestBroker> port) {
        return cluster.brokers().stream()
                .map(one -> "127.0.0.1:" + port.applyAsInt(one))
                .collect(Collectors.joining(","));
    }

    /** Returns another shard with the same preferred leader. */
    int sibling(int shard) {
        return mover.metadata().image().servingShards().stream()
                .filter(other -> other != shard && leader(other) == leader(shard))
                .findAny()
                .orElseThrow();
    }

    private int leader(int shard) {
        return Objects.requireNonNull(mover.metadata().image().shards().get(shard))
                .replicas()
                .get(0);
    }

    /** Returns the committed records of a topic. */
    List<ConsumerRecord> read(String topic) {
        List<ConsumerRecord> all = new ArrayList<>();
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(topic);
            consumer.seekToStart(consumer.assignment());
            var ends = consumer.endOffsets(consumer.assignment());
            eventually("the end of " + topic).pollInSameThread().until(() -> {
                all.addAll(consumer.poll(Duration.ofMillis(50)));
                return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
            });
        }
        return all;
    }

    List<String> values(String topic) {
        return read(topic).stream().map(one -> text(one.value())).toList();
    }

    static String text(byte @Nullable [] bytes) {
        return new String(Objects.requireNonNull(bytes), UTF_8);
    }

    /** Writes the numbers from 0 on, each with itself as the key, and counts them. */
    Meanwhile feed(String topic, AtomicInteger count) {
        return Meanwhile.run("feed-" + topic, goesOn -> {
            try (Producer producer = client.newProducer()) {
                while (goesOn.getAsBoolean()) {
                    byte[] number = Integer.toString(count.get()).getBytes(UTF_8);
                    producer.send(ProducerRecord.of(topic, number, number)).join();
                    count.incrementAndGet();
                }
            }
        });
    }

    static List<String> numbers(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }

    /** Checks that the values are the numbers below a count and some others, each once. */
    static void assertEachOnce(Collection<String> values, int count, String... others) {
        Multiset<String> found = HashMultiset.create(values);
        Multiset<String> expected = HashMultiset.create(numbers(count));
        expected.addAll(List.of(others));
        assertThat(Multisets.difference(expected, found)).as("missing values").isEmpty();
        assertThat(Multisets.difference(found, expected)).as("surplus values").isEmpty();
    }

    /** Ends the workload, and checks its history and all replicas. */
    void verify() {
        verify(client.admin(), load, bulk);
    }

    public static void verify(Admin admin, Workload... loads) {
        verifyAfterFaults(admin, loads);
        for (Workload load : loads) {
            assertThat(load.history().sends()).allMatch(send -> send.fate() == History.Fate.ACKNOWLEDGED);
        }
    }

    /** As {@link #verify}, but sends may have failed. */
    static void verifyAfterFaults(Admin admin, Workload... loads) {
        for (Workload load : loads) {
            load.finish();
            assertThat(HistoryChecker.violations(load.history())).isEmpty();
            assertThat(load.history().acknowledged()).isPositive();
        }
        List<Verification.Shard> verdicts = new ArrayList<>();
        admin.verifyReplicas(new Verification.Request("", true, 1L << 30), verdicts::add);
        assertThat(verdicts).isNotEmpty().allMatch(shard -> shard.agreement() == Verification.Agreement.EQUAL);
    }

    @Override
    public void close() {
        load.close();
        bulk.close();
        client.close();
        cluster.close();
    }
}
