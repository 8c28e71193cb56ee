package io.millrace.it.faults.workload;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.error.Effect;
import io.millrace.it.check.History;
import io.millrace.it.faults.testbed.Records;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.it.load.Meanwhile;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A topic to which one producer writes flights, and the history of its clients. Thread safe. */
final class FlightTopic {
    private static final int BATCH = 4;
    private static final int PAUSE_MILLIS = 450;

    private final Round round;
    private final String name;
    private final History history = new History();

    FlightTopic(Round round, String name) {
        this.round = round;
        this.name = name;
    }

    String name() {
        return name;
    }

    Meanwhile.Work nativeProducer(MillraceClient client) {
        return running -> {
            try (Producer producer = client.newProducer()) {
                for (long number = 0; running.getAsBoolean(); number++) {
                    Flight flight = next(number);
                    producer.send(ProducerRecord.of(name, flight.key(), flight.value()), (stored, error) -> {
                        if (stored != null) {
                            acknowledged(flight, stored.partition(), stored.offset());
                        } else {
                            failed(
                                    flight,
                                    requireNonNull(error).effect() == Effect.NOT_WRITTEN
                                            ? History.Fate.REFUSED
                                            : History.Fate.UNKNOWN);
                        }
                    });
                }
            }
        };
    }

    Meanwhile.Work kafkaProducer(String compression) {
        return running -> {
            try (var producer = KafkaClients.producer(round.testbed(), "compression.type=" + compression)) {
                for (long number = 0; running.getAsBoolean(); number++) {
                    Flight flight = next(number);
                    var _ = producer.send(KafkaClients.record(name, flight), (stored, error) -> {
                        if (error == null) {
                            acknowledged(flight, stored.partition(), stored.offset());
                        } else {
                            failed(flight, History.Fate.UNKNOWN);
                        }
                    });
                }
            }
        };
    }

    private static Flight next(long number) {
        if (number % BATCH == 0) {
            Waits.pause(PAUSE_MILLIS);
        }
        return new Flight(number);
    }

    void acknowledged(Flight flight, int partition, long offset) {
        history.sent(new History.Send(0, flight.number(), partition, History.Fate.ACKNOWLEDGED, offset));
    }

    private void failed(Flight flight, History.Fate fate) {
        history.sent(new History.Send(0, flight.number(), -1, fate, -1));
    }

    /** Records a delivery to a reader that must receive consecutive offsets. */
    void received(String reader, int partition, long offset, Flight flight) {
        history.readAlong(new History.Live(reader, new History.Seen(partition, offset, 0, flight.number())));
    }

    /** Checks the history against the topic, and returns the flights that the topic has. */
    List<Flight> verify() throws IOException {
        for (ConsumerRecord record : Records.readAll(round.testbed().client(), name)) {
            history.read(new History.Seen(
                    record.partition(),
                    record.offset(),
                    0,
                    Flight.parse(record.value()).number()));
        }
        Histories.verify(round, name, history);
        return history.seen().stream()
                .map(record -> new Flight(record.sequence()))
                .toList();
    }

    /** Asserts that a group has committed the end of every partition that has records. */
    void assertConsumedBy(String group) {
        Map<Integer, Long> ends = new HashMap<>();
        history.seen().forEach(record -> ends.put(record.partition(), record.offset() + 1));
        Map<Integer, Long> committed = new HashMap<>();
        round.testbed()
                .client()
                .admin()
                .positions(group, name)
                .forEach(one -> committed.put(one.topicPartition().partition(), one.position()));
        assertThat(committed).as("offsets of %s", group).containsAllEntriesOf(ends);
    }
}
