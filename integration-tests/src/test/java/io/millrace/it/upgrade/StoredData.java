package io.millrace.it.upgrade;

import static io.millrace.it.upgrade.UpgradedCluster.EVENTUALLY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.GroupPosition;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.OffsetOutOfRangeException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the earlier release has stored, besides the load: the topic "orders" with groups that have read a part of it, the
 * queue "jobs" with messages in every state, and the dead letters of the queue "mail".
 */
record StoredData(Map<String, Object> state) {
    static final int ORDERS_PER_PARTITION = 300;
    static final long COMMITTED = 100;
    static final List<TopicPartition> ORDERS =
            List.of(new TopicPartition("orders", 0), new TopicPartition("orders", 1));

    /** The jobs below it are acked, except every fifth, which is dead. */
    static final int FIRST_READY_JOB = 20;

    /** The last job. */
    static final int DELAYED_JOB = 29;

    static StoredData create(UpgradedCluster cluster) {
        MillraceClient client = cluster.client;
        cluster.brokers.createTopic(NewTopic.of("orders", ORDERS.size()));
        Stream.of("jobs", "mail", "mail-dead").forEach(topic -> cluster.brokers.createTopic(NewTopic.of(topic, 1)));
        ORDERS.forEach(partition -> write(client, partition, 0, ORDERS_PER_PARTITION));
        commit(client, "archive");
        commit(client, "billing");

        QueueSettings once = QueueSettings.DEFAULT.withMaxFailures(1);
        client.queues().create("jobs", "jobs", true, once.withKeyed(false));
        client.queues().create("mail", "mail", true, once.withDeadLetterTopic("mail-dead"));
        write(client, new TopicPartition("jobs", 0), 0, FIRST_READY_JOB);
        write(client, new TopicPartition("mail", 0), 0, 3);
        try (QueueWorker _ = client.work("jobs").handle(job -> failIf(job.offset() % 5 == 0));
                QueueWorker _ = client.work("mail").handle(letter -> failIf(true))) {
            EVENTUALLY.until(
                    () -> client.queues().describe("jobs").partitions().get(0),
                    now -> now.acked() == 16 && now.dead() == 4);
            EVENTUALLY.until(() -> values(client, "mail-dead", 0).size() == 3);
        }
        write(client, new TopicPartition("jobs", 0), FIRST_READY_JOB, DELAYED_JOB);
        try (Producer producer = client.newProducer()) {
            producer.send(ProducerRecord.of("jobs", "later".getBytes(UTF_8)).deliveredAfter(Duration.ofDays(2)))
                    .join();
        }
        // In earlier releases, a follower that lags behind rejects the offset, or finds no message at its log end.
        EVENTUALLY
                .ignoreExceptionsMatching(e -> e instanceof OffsetOutOfRangeException
                        || String.valueOf(e.getMessage()).contains("There is no message at"))
                .untilAsserted(() -> client.queues().postpone("jobs", 0, DELAYED_JOB, Duration.ofDays(1)));
        EVENTUALLY.until(() -> client.queues().returned("jobs", 100).size() == 1);
        return new StoredData(state(client));
    }

    private static void failIf(boolean fails) throws IOException {
        if (fails) {
            throw new IOException("out of paper");
        }
    }

    static void commit(MillraceClient client, String group) {
        client.groups()
                .claim(group, ORDERS, StartAt.start())
                .forEach((partition, claim) ->
                        client.groups().commit(group, partition, COMMITTED, claim.ownerEpoch(), ""));
    }

    /** Writes records whose key and value are "TOPIC-PARTITION-NUMBER", and expects the numbers as their offsets. */
    static void write(MillraceClient client, TopicPartition to, int from, int end) {
        try (Producer producer = client.newProducer()) {
            List<Integer> numbers = IntStream.range(from, end).boxed().toList();
            var sent = numbers.stream()
                    .map(number -> (to.topic() + "-" + to.partition() + "-" + number).getBytes(UTF_8))
                    .map(text -> producer.send(
                            ProducerRecord.of(to.topic(), text, text).toPartition(to.partition())))
                    .toList();
            assertThat(sent).map(one -> (int) one.join().offset()).isEqualTo(numbers);
        }
    }

    /** Checks a cluster that has this data, or a copy of it. A follower may show the state of a queue a little late. */
    void assertUnchanged(MillraceClient client) {
        EVENTUALLY
                .atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(state(client)).containsExactlyEntriesOf(state));
    }

    /** Checks a topic that began with the orders, and the group that nobody has used since. */
    void assertOrders(MillraceClient client, String topic) {
        assertThat(records(client, topic)).isEqualTo(state.get("records of orders"));
        EVENTUALLY.untilAsserted(
                () -> assertThat(positions(client, "archive", topic)).containsExactly(COMMITTED, COMMITTED));
    }

    private static Map<String, Object> state(MillraceClient client) {
        Map<String, Object> state = new TreeMap<>();
        Stream.of("orders", "jobs", "mail", "mail-dead")
                .forEach(topic -> state.put("records of " + topic, records(client, topic)));
        Stream.of("archive", "billing")
                .forEach(group -> state.put("positions of " + group, positions(client, group, "orders")));
        // The log end is omitted, because a recovery or a restore skips offsets.
        state.put(
                "queue",
                client.queues().describe("jobs").partitions().stream()
                        .map(one -> List.of(
                                one.problem(), one.pending(), one.returned(), one.acked(), one.dead(), one.expired()))
                        .toList());
        state.put(
                "dead and delayed jobs",
                Stream.concat(
                                client.queues().dead("jobs", 100).stream(),
                                client.queues().returned("jobs", 100).stream())
                        .map(one -> List.of(
                                one.message().offset(),
                                one.state(),
                                one.message().failures(),
                                one.message().lastReason()))
                        .toList());
        return state;
    }

    static List<Long> positions(MillraceClient client, String group, String topic) {
        return client.admin().positions(group, topic).stream()
                .sorted(Comparator.comparingInt(one -> one.topicPartition().partition()))
                .map(GroupPosition::position)
                .toList();
    }

    /** Leaves out orders that were written after the upgrade. */
    private static List<List<Object>> records(MillraceClient client, String topic) {
        return read(client, topic).stream()
                .filter(one -> one.offset() < ORDERS_PER_PARTITION)
                .map(one -> List.<Object>of(
                        one.partition(), one.offset(), one.timestampMillis(), text(one.key()), text(one.value())))
                .toList();
    }

    /** Returns the committed values of all partitions from an offset on. */
    static List<String> values(MillraceClient client, String topic, long from) {
        return read(client, topic).stream()
                .filter(one -> one.offset() >= from)
                .map(one -> text(one.value()))
                .toList();
    }

    private static List<ConsumerRecord> read(MillraceClient client, String topic) {
        List<ConsumerRecord> records = new ArrayList<>();
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(topic);
            Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
            EVENTUALLY.until(() -> {
                records.addAll(consumer.poll(Duration.ofMillis(100)));
                return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
            });
        }
        records.sort(Comparator.comparingInt(ConsumerRecord::partition));
        return records;
    }

    static String text(byte @Nullable [] bytes) {
        return bytes == null ? "" : new String(bytes, UTF_8);
    }
}
