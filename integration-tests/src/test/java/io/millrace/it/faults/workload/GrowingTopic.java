package io.millrace.it.faults.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.Admin;
import io.millrace.client.Consumer;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.RecordMetadata;
import io.millrace.client.StartAt;
import io.millrace.client.SubscriptionBuilder;
import io.millrace.error.ErrorCode;
import io.millrace.it.faults.testbed.Activity;
import io.millrace.it.faults.testbed.Records;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Waits;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;

/**
 * Partitions are added to a topic under every kind of native reader: subscriptions with and without a group, a polling
 * group of two, gRPC's Subscribe, two shared streams beside a subscription, and replays from bookmarks. Each receives every
 * record, the replays exactly once, and the groups commit the end.
 */
public final class GrowingTopic extends Activity {
    private static final int MAX_PARTITIONS = 6;
    private static final long GROWTH_NANOS = Duration.ofSeconds(15).toNanos();
    private static final List<String> GROUPS = List.of("handling", "polling", "plain", "shared");
    private static final Flight LAST = new Flight(1_000_000);

    private final FlightTopic topic;
    private final MillraceClient writer;
    private final Map<String, Collection<Flight>> received = new TreeMap<>();

    public GrowingTopic(Round round, long seed) {
        super("growing-topic", round, seed);
        topic = new FlightTopic(round, createTopic("growing", 1, Map.of()));
        writer = connect();
    }

    @Override
    public void start() {
        startWriter(topic.nativeProducer(writer));
        startWriter(this::growOften);

        MillraceClient client = connect();
        handle(client.subscribe(topic.name()), reader("alone"));
        handle(client.subscribe(topic.name()).group(round.name("handling")), reader("handling"));
        Collection<Flight> polled = reader("polling");
        for (int member = 0; member < 2; member++) {
            startReader(running -> poll(client, polled, running));
        }
        PlainBrokers brokers = own(new PlainBrokers(testbed, random.nextLong()));
        stream("plain", false, brokers);
        stream("shared", true, brokers);
        stream("shared", true, brokers);
        handle(client.subscribe(topic.name()).group(round.name("shared")), reader("shared"));
        received.put("replays", new ConcurrentLinkedQueue<>());
        startReader(new BookmarkReader(topic.name(), client, brokers, reader("replays"))::run);
    }

    private void stream(String group, boolean isShared, PlainBrokers brokers) {
        Collection<Flight> flights = reader(group);
        startReader(new PlainSubscriber(
                topic.name(),
                round.name(group),
                isShared,
                brokers,
                record -> flights.add(Flight.parse(record.getValue().toByteArray())))::run);
    }

    private Collection<Flight> reader(String name) {
        return received.computeIfAbsent(name, any -> ConcurrentHashMap.newKeySet());
    }

    private void handle(SubscriptionBuilder builder, Collection<Flight> flights) {
        watch(builder.handle(record -> flights.add(Flight.parse(record.value()))));
    }

    private void poll(MillraceClient client, Collection<Flight> flights, BooleanSupplier running) {
        try (Consumer consumer = client.newConsumer()) {
            consumer.join(round.name("polling"), StartAt.start(), topic.name());
            while (running.getAsBoolean()) {
                consumer.poll(Duration.ofMillis(500)).forEach(record -> flights.add(Flight.parse(record.value())));
            }
        }
    }

    private void growOften(BooleanSupplier running) {
        long due = System.nanoTime();
        int partitions = 1;
        while (running.getAsBoolean() && partitions < MAX_PARTITIONS) {
            Waits.pause(1_000);
            if (System.nanoTime() - due >= 0) {
                try {
                    partitions = grow();
                    due = System.nanoTime() + GROWTH_NANOS;
                } catch (MillraceException e) {
                    assertThat(isTemporary(e)).as("%s is temporary", e).isTrue();
                }
            }
        }
    }

    /** Adds a partition, and returns their number. */
    private int grow() {
        Admin admin = writer.admin();
        int count = admin.describeTopic(topic.name()).partitions().size() + 1;
        admin.addPartitionsAllowingReordering(topic.name(), count);
        return count;
    }

    /** An earlier attempt may have taken effect, or a partition may be moving. */
    static boolean isTemporary(Throwable failure) {
        return failure instanceof MillraceException e
                && (e.code().isRetryable() || e.code() == ErrorCode.INVALID_REQUEST);
    }

    @Override
    public long progress() {
        return received.values().stream().mapToInt(Collection::size).min().orElse(0);
    }

    @Override
    public String verify() throws IOException {
        int partitions = eventually("a last partition")
                .ignoreExceptionsMatching(GrowingTopic::isTemporary)
                .until(this::grow, count -> true);
        try (Producer producer = writer.newProducer()) {
            RecordMetadata last = producer.send(
                            ProducerRecord.of(topic.name(), LAST.value()).toPartition(partitions - 1))
                    .join();
            topic.acknowledged(LAST, last.partition(), last.offset());
        }
        List<Flight> stored = topic.verify();
        received.forEach((reader, flights) -> eventually("the reader '" + reader + "' reaches the end")
                .untilAsserted(() -> Records.assertSame("records of " + reader, List.copyOf(flights), stored)));
        GROUPS.forEach(group -> eventually("the group '" + group + "' commits the end")
                .untilAsserted(() -> topic.assertConsumedBy(round.name(group))));
        return stored.size() + " records in " + partitions + " partitions";
    }
}
