package io.millrace.it.faults.workload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.it.faults.testbed.Activity;
import io.millrace.it.faults.testbed.Records;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * A topic with keys doubles its partitions twice, while a Java producer and Publish write to it. Replays, Read, a group and a
 * keyed queue each get every key in order. The group and the queue may repeat records, so their first deliveries count.
 */
public final class SplitTopic extends Activity {
    private static final int FINAL_PARTITIONS = 8;
    private static final int KEYS = 64;
    private static final long GROWTH_NANOS = Duration.ofSeconds(20).toNanos();

    private final String topic;
    private final MillraceClient client;
    private final PlainBrokers brokers;
    private final Set<Flight> acknowledged = ConcurrentHashMap.newKeySet();
    private final Map<String, Collection<Flight>> received = new TreeMap<>();

    public SplitTopic(Round round, long seed) {
        super("split-topic", round, seed);
        topic = createTopic("split", FINAL_PARTITIONS / 4, Map.of());
        client = connect();
        brokers = own(new PlainBrokers(testbed, random.nextLong()));
    }

    /** The producer has the even numbers and Publish the odd ones, so each key has one writer. */
    private static int key(Flight flight) {
        return (int) (flight.number() % KEYS);
    }

    private static byte[] keyBytes(Flight flight) {
        return ("key-" + key(flight)).getBytes(UTF_8);
    }

    @Override
    public void start() {
        Waits.retry(
                "a queue",
                () -> client.queues()
                        .createIfAbsent(
                                topic,
                                topic,
                                true,
                                QueueSettings.DEFAULT
                                        .withLease(Duration.ofSeconds(6))
                                        .withMaxFailures(100)));
        Collection<Flight> queue = firstDeliveries("queue");
        own(client.work(topic).concurrency(8).handle(message -> queue.add(Flight.parse(message.value()))));
        Collection<Flight> group = firstDeliveries("group");
        watch(connect()
                .subscribe(topic)
                .group(round.name("split-readers"))
                .handle(record -> group.add(Flight.parse(record.value()))));
        startReader(new PlainSubscriber(
                topic,
                round.name("split-readers"),
                true,
                brokers,
                record -> group.add(Flight.parse(record.getValue().toByteArray())))::run);
        Collection<Flight> resumed = Collections.synchronizedList(new ArrayList<>());
        received.put("resumed replays", resumed);
        startReader(new BookmarkReader(topic, client, brokers, resumed)::run);
        startWriter(this::produce);
        startWriter(this::publish);
        startWriter(this::growTwice);
    }

    private Collection<Flight> firstDeliveries(String reader) {
        return received.computeIfAbsent(reader, any -> Collections.synchronizedSet(new LinkedHashSet<>()));
    }

    private void produce(BooleanSupplier running) {
        try (Producer producer = connect().newProducer()) {
            for (int number = 0; running.getAsBoolean(); number += 2) {
                Flight flight = new Flight(number);
                producer.send(ProducerRecord.of(topic, keyBytes(flight), flight.value()), (stored, error) -> {
                    if (stored != null) {
                        acknowledged.add(flight);
                    }
                });
                Waits.pause(25);
            }
        }
    }

    private void publish(BooleanSupplier running) {
        for (int sequence = 0; running.getAsBoolean(); Waits.pause(200)) {
            List<Flight> flights = IntStream.range(4 * sequence, 4 * sequence + 4)
                    .mapToObj(index -> new Flight(2 * index + 1))
                    .toList();
            PublishRequest.Builder request = PublishRequest.newBuilder()
                    .setTopic(topic)
                    .setProducer(topic)
                    .setSequence(sequence);
            flights.forEach(flight -> request.addRecordsBuilder()
                    .setKey(ByteString.copyFrom(keyBytes(flight)))
                    .setValue(ByteString.copyFrom(flight.value())));
            if (isStored(request.build())) {
                acknowledged.addAll(flights);
                sequence++;
            }
        }
    }

    private boolean isStored(PublishRequest request) {
        try {
            return ProduceServiceGrpc.newBlockingStub(brokers.get())
                    .withDeadlineAfter(5, TimeUnit.SECONDS)
                    .publish(request)
                    .getResultsList()
                    .stream()
                    .noneMatch(PublishResult::hasError);
        } catch (StatusRuntimeException e) {
            return false;
        }
    }

    private void growTwice(BooleanSupplier running) {
        long due = System.nanoTime() + GROWTH_NANOS;
        for (int partitions = 0; running.getAsBoolean() && partitions < FINAL_PARTITIONS; Waits.pause(1_000)) {
            if (System.nanoTime() - due >= 0) {
                try {
                    partitions = grow();
                    due = System.nanoTime() + GROWTH_NANOS;
                } catch (MillraceException e) {
                    assertThat(GrowingTopic.isTemporary(e))
                            .as("%s is temporary", e)
                            .isTrue();
                }
            }
        }
    }

    /** Doubles the partitions unless the topic has all, and returns their number. */
    private int grow() {
        int count = client.admin().describeTopic(topic).partitions().size();
        return count == FINAL_PARTITIONS
                ? count
                : client.admin().addPartitions(topic, 2 * count).partitions().size();
    }

    @Override
    public long progress() {
        return received.values().stream().mapToInt(Collection::size).min().orElse(0);
    }

    @Override
    public String verify() {
        eventually("all partitions")
                .ignoreExceptionsMatching(GrowingTopic::isTemporary)
                .until(this::grow, count -> count == FINAL_PARTITIONS);
        List<ConsumerRecord> records = Records.readAll(testbed.client(), topic);
        List<Flight> stored =
                records.stream().map(record -> Flight.parse(record.value())).toList();
        assertThat(Set.copyOf(stored)).hasSameSizeAs(stored).containsAll(acknowledged);
        Map<String, Collection<Flight>> all = new TreeMap<>(received);
        all.put("replay", readWhole(reader -> reader.replay(() -> true), stored.size()));
        all.put("Read", readWhole(BookmarkReader::read, stored.size()));
        all.forEach((reader, flights) -> {
            eventually("the reader '" + reader + "' reaches the end")
                    .untilAsserted(() -> Records.assertSame("records of " + reader, List.copyOf(flights), stored));
            Records.assertNone("keys out of order in " + reader, overtaken(List.copyOf(flights)));
        });
        return stored.size() + " records, "
                + records.stream()
                        .filter(record -> record.partition() >= FINAL_PARTITIONS / 2)
                        .count() + " of them in the newest partitions";
    }

    private List<Flight> readWhole(java.util.function.Consumer<BookmarkReader> step, int count) {
        List<Flight> flights = new ArrayList<>();
        BookmarkReader reader = new BookmarkReader(topic, client, brokers, flights);
        eventually("a whole replay").until(() -> {
            step.accept(reader);
            return flights.size() >= count;
        });
        return flights;
    }

    private static List<String> overtaken(List<Flight> flights) {
        Map<Integer, Flight> last = new HashMap<>();
        List<String> wrong = new ArrayList<>();
        for (Flight flight : flights) {
            Flight before = last.put(key(flight), flight);
            if (before != null && before.number() > flight.number()) {
                wrong.add(flight + " after " + before);
            }
        }
        return wrong;
    }
}
