package io.millrace.it.faults.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.faults.testbed.Activity;
import io.millrace.it.faults.testbed.Records;
import io.millrace.it.faults.testbed.Round;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Two members of a share group, which release some records. Each record is accepted, and not delivered after a confirmed accept. */
public final class ShareGroup extends Activity {
    private final FlightTopic topic;
    private final Set<Flight> accepted = ConcurrentHashMap.newKeySet();

    private final Map<Flight, Confirmation> confirmed = new ConcurrentHashMap<>();

    /** The delivery count with which the accept of a record was confirmed, and when. */
    private record Confirmation(short delivery, long nanos) {}

    public ShareGroup(Round round, long seed) {
        super("share-group", round, seed);
        topic = new FlightTopic(round, createTopic("share-group"));
    }

    @Override
    public void start() {
        KafkaClients.configureGroup(
                testbed,
                topic.name(),
                Map.of(
                        "share.auto.offset.reset", "earliest",
                        "share.heartbeat.interval.ms", "1000",
                        "share.record.lock.duration.ms", "4000",
                        "share.delivery.count.limit", "1000"));
        startWriter(topic.nativeProducer(connect()));
        startReader(this::consume);
        startReader(this::consume);
    }

    private void consume(BooleanSupplier running) {
        Properties settings = testbed.kafka("group.id=" + topic.name(), "share.acknowledgement.mode=explicit");
        try (var consumer =
                new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic.name()));
            long previousPollNanos = System.nanoTime();
            while (running.getAsBoolean()) {
                long fetchNanos = previousPollNanos;
                previousPollNanos = System.nanoTime();
                Map<Integer, Map<Flight, Short>> accepts = poll(consumer);
                consumer.commitSync(Duration.ofSeconds(10)).forEach((partition, error) -> {
                    if (error.isEmpty()) {
                        accepts.getOrDefault(partition.partition(), Map.of())
                                .forEach((flight, delivery) -> confirm(flight, delivery, fetchNanos));
                    }
                });
            }
        }
    }

    /**
     * A new leader repeats the last delivery count. So that count can arrive after its accept, from a former leader that
     * was cut off. If that delivery can be accepted as well, the first accept was lost.
     */
    private void confirm(Flight flight, short delivery, long fetchNanos) {
        Confirmation earlier = confirmed.put(flight, new Confirmation(delivery, System.nanoTime()));
        assertThat(earlier != null && earlier.delivery() == delivery && fetchNanos - earlier.nanos() > 0)
                .as("%s is fetched and accepted again after its accept", flight)
                .isFalse();
    }

    /** Acknowledges the next records, and returns the accepted ones by partition. */
    private Map<Integer, Map<Flight, Short>> poll(KafkaShareConsumer<byte[], byte[]> consumer) {
        Map<Integer, Map<Flight, Short>> accepts = new HashMap<>();
        for (var record : consumer.poll(KafkaClients.POLL)) {
            Flight flight = Flight.parse(record.value());
            short delivery = record.deliveryCount().orElseThrow();
            // An earlier delivery can arrive late, after its lock has expired or its leader has changed.
            Confirmation accept = confirmed.get(flight);
            assertThat((int) delivery)
                    .as("a delivery of %s after its accept", flight)
                    .isLessThanOrEqualTo(accept == null ? Short.MAX_VALUE : accept.delivery());
            if (random.nextInt(20) == 0) {
                consumer.acknowledge(record, AcknowledgeType.RELEASE);
            } else {
                consumer.acknowledge(record, AcknowledgeType.ACCEPT);
                accepted.add(flight);
                accepts.computeIfAbsent(record.partition(), partition -> new HashMap<>())
                        .put(flight, delivery);
            }
        }
        return accepts;
    }

    @Override
    public long progress() {
        return confirmed.size();
    }

    @Override
    public String verify() throws IOException {
        List<Flight> stored = topic.verify();
        eventually("all records are accepted")
                .untilAsserted(() -> Records.assertSame("accepted records", accepted, stored));
        return stored.size() + " records accepted";
    }
}
