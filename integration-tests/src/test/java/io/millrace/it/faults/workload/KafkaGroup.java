package io.millrace.it.faults.workload;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ObjectArrays;
import io.millrace.it.faults.testbed.Activity;
import io.millrace.it.faults.testbed.RackClient;
import io.millrace.it.faults.testbed.Records;
import io.millrace.it.faults.testbed.Round;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownMemberIdException;

/**
 * Kafka's idempotent producer and two members of a group. A member receives consecutive offsets while it owns a
 * partition, and the group never falls behind an acknowledged commit. The classic group reads from followers.
 */
public final class KafkaGroup extends Activity {
    private final GroupProtocol protocol;
    private final FlightTopic topic;
    private final Set<Flight> received = ConcurrentHashMap.newKeySet();
    private final Map<TopicPartition, Long> committed = new ConcurrentHashMap<>();
    private final AtomicInteger assignments = new AtomicInteger();

    public KafkaGroup(GroupProtocol protocol, Round round, long seed) {
        super("kafka-" + protocol.name().toLowerCase(Locale.ROOT) + "-group", round, seed);
        this.protocol = protocol;
        topic = new FlightTopic(round, createTopic(toString(), random.nextInt(2, 5), Map.of()));
    }

    @Override
    public void start() {
        String rack = protocol == GroupProtocol.CLASSIC ? round.readsInRack(RackClient.KAFKA, topic.name()) : "";
        String[] settings = ObjectArrays.concat(
                KafkaClients.memberSettings(testbed, topic.name(), protocol), "client.rack=" + rack);
        startWriter(topic.kafkaProducer(oneOf(KafkaClients.COMPRESSIONS)));
        startReader(running -> new Member().run(settings, running));
        startReader(running -> new Member().run(settings, running));
    }

    private final class Member implements ConsumerRebalanceListener {
        private final Map<TopicPartition, Assignment> owned = new HashMap<>();
        private boolean hasUncommitted;

        private record Assignment(String name, long committedBefore) {}

        void run(String[] settings, BooleanSupplier running) {
            try (var consumer = KafkaClients.consumer(testbed, settings)) {
                consumer.subscribe(List.of(topic.name()), this);
                while (running.getAsBoolean()) {
                    try {
                        poll(consumer);
                        commit(consumer);
                    } catch (RetriableException
                            | CommitFailedException
                            | RebalanceInProgressException
                            | UnknownMemberIdException e) {
                        // Kafka's client throws the last one if its session expires while it fetches committed offsets.
                        testbed.journal()
                                .note(KafkaGroup.this + " retries after "
                                        + e.getClass().getSimpleName());
                    }
                }
            }
        }

        private void poll(KafkaConsumer<byte[], byte[]> consumer) {
            for (var record : consumer.poll(KafkaClients.POLL)) {
                Assignment assignment =
                        requireNonNull(owned.get(new TopicPartition(record.topic(), record.partition())));
                assertThat(record.offset())
                        .as("an offset of partition %d after a commit", record.partition())
                        .isGreaterThanOrEqualTo(assignment.committedBefore());
                Flight flight = Flight.parse(record.value());
                topic.received(assignment.name(), record.partition(), record.offset(), flight);
                received.add(flight);
                hasUncommitted = true;
            }
        }

        private void commit(KafkaConsumer<byte[], byte[]> consumer) {
            if (hasUncommitted) {
                Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
                consumer.assignment()
                        .forEach(partition ->
                                offsets.put(partition, new OffsetAndMetadata(consumer.position(partition))));
                consumer.commitSync(offsets);
                offsets.forEach((partition, offset) -> committed.merge(partition, offset.offset(), Math::max));
                hasUncommitted = false;
                countProgress();
            }
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            String name = "assignment-" + assignments.incrementAndGet();
            partitions.forEach(
                    partition -> owned.put(partition, new Assignment(name, committed.getOrDefault(partition, 0L))));
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            partitions.forEach(owned::remove);
        }
    }

    @Override
    public String verify() throws IOException {
        List<Flight> stored = topic.verify();
        eventually("the group reaches the end").untilAsserted(() -> topic.assertConsumedBy(topic.name()));
        Records.assertSame("received records", received, stored);
        return stored.size() + " records received, in " + assignments + " assignments";
    }
}
