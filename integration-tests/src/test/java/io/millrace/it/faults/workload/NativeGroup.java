package io.millrace.it.faults.workload;

import io.millrace.client.StartAt;
import io.millrace.it.faults.testbed.Activity;
import io.millrace.it.faults.testbed.RackClient;
import io.millrace.it.faults.testbed.Round;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Two Java subscriptions that share a topic. Each record is handled, and the first deliveries of a key are in order.
 * librdkafka reads the same topic.
 */
public final class NativeGroup extends Activity {
    /** A broker keeps a session for full fetches of this many partitions. */
    private static final int PARTITIONS = 16;

    private final FlightTopic topic;
    private final LibrdkafkaReader librdkafka;
    private final Set<Flight> handled = Collections.synchronizedSet(new LinkedHashSet<>());

    public NativeGroup(Round round, long seed) {
        super("native-group", round, seed);
        topic = new FlightTopic(round, createTopic("native-group", PARTITIONS, Map.of()));
        librdkafka = new LibrdkafkaReader(round, topic, PARTITIONS);
    }

    @Override
    public void start() {
        startWriter(topic.kafkaProducer(oneOf(KafkaClients.COMPRESSIONS)));
        startReader(librdkafka::run);
        for (int member = 0; member < 2; member++) {
            watch(connect()
                    .subscribe(topic.name())
                    .group(topic.name())
                    .rack(member == 0 ? RackClient.MILLRACE.rack() : "")
                    .from(StartAt.start())
                    .sessionTimeout(Duration.ofSeconds(6))
                    .handle(record -> handled.add(Flight.parse(record.value()))));
        }
    }

    @Override
    public long progress() {
        return Math.min(handled.size(), librdkafka.count());
    }

    @Override
    public String verify() throws IOException {
        List<Flight> stored = topic.verify();
        eventually("the group reaches the end").untilAsserted(() -> topic.assertConsumedBy(topic.name()));
        Flight.assertSameOrderByKey("handled records", List.copyOf(handled), stored);
        eventually("librdkafka reaches the end").until(() -> librdkafka.count() >= stored.size());
        Flight.assertSameOrderByKey("records of librdkafka", librdkafka.received(), stored);
        return stored.size() + " records handled";
    }
}
