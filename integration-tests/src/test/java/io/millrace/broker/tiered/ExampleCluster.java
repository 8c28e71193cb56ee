package io.millrace.broker.tiered;

import static io.millrace.broker.fixture.TextRecords.committed;
import static io.millrace.broker.fixture.TextRecords.record;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.name.Namespace;
import io.millrace.client.Consumer;
import io.millrace.client.GroupPosition;
import io.millrace.client.GroupScope;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.PartitionDescription;
import io.millrace.client.Placement;
import io.millrace.client.PoisonException;
import io.millrace.client.Producer;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.Replay;
import io.millrace.client.TopicDescription;
import io.millrace.client.TopicPartition;
import io.millrace.client.admin.Access;
import io.millrace.client.admin.Quotas;
import io.millrace.replication.state.row.OffsetGaps;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/** A cluster with every kind of state that a backup has. The golden backup has this content, so it only grows. */
final class ExampleCluster {
    static final ConditionFactory SOON =
            await().atMost(Duration.ofSeconds(90)).pollInSameThread().pollInterval(Duration.ofMillis(10));

    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final Access.Rule RULE =
            SecuredBroker.rule("alice", Access.Operation.READ, Access.Kind.TOPIC, "orders");
    private static final BindingEntry BINDING =
            new BindingEntry(BindingEntry.Target.queue("work"), "job", ByteString.EMPTY);
    private static final ExchangeEntry EXCHANGE =
            new ExchangeEntry("events", "direct", true, false, false, ByteString.EMPTY);

    private ExampleCluster() {}

    /** Creates the state, and ends with a restore point that has a differential snapshot and an open transaction. */
    static void backUp(SecuredBroker broker) {
        MillraceClient client = broker.admin();
        addTopics(client);
        addQueue(client);
        metadata(broker).namespaces().put(Namespace.DEFAULT, EXCHANGE);
        metadata(broker).namespaces().bind(Namespace.DEFAULT, "events", BINDING);
        broker.user("alice", false);
        broker.access().addRules(List.of(RULE));
        client.namespaces().create("acme");
        client.admin().quotas().set(Quotas.Entity.NAMESPACE, "acme", Map.of(Quotas.Kind.BYTES_IN, 5_000_000L));
        try (MillraceClient acme = broker.connect("acme", "")) {
            acme.admin().createTopic(NewTopic.of("orders", 1));
            send(acme, "orders", "acme");
        }
        client.admin().backups().create();

        send(client, "orders", "d");
        client.admin().trimTopic("orders", Map.of(0, 1L));
        commit(client, "billing", ORDERS, 2);
        client.groups().pause("billing", GroupScope.of("orders", List.of(1)));
        client.transactions("committed").run(transaction -> transaction.send(record("ledger", "committed")));
        client.transactions("open", Duration.ofMinutes(10)).run(transaction -> {
            transaction.send(record("ledger", "open"));
            transaction.flush();
            send(client, "ledger", "plain");
            client.admin().backups().create();
        });
    }

    private static void addTopics(MillraceClient client) {
        client.admin()
                .createTopic(NewTopic.of("orders", 2)
                        .placedBy(Placement.RANGES)
                        .configuredBy(Map.of("retention.millis", "3600000")));
        client.admin().addPartitions("orders", 3);
        client.admin().createTopic(NewTopic.beside("orders", "invoices"));
        client.admin().createTopic(NewTopic.of("ledger", 1));
        client.admin().createTopic(NewTopic.of("scratch", 1).configuredBy(Map.of("backup", "off")));
        send(client, "orders", "a", "b", "c");
        send(client, "scratch", "x", "y");
    }

    private static void addQueue(MillraceClient client) {
        client.admin().createTopic(NewTopic.of("jobs", 1));
        client.queues().create("work", "jobs", true, QueueSettings.DEFAULT.withLease(Duration.ofSeconds(1)));
        send(client, "jobs", "done", "poison");
        try (QueueWorker _ = client.work("work").handle(message -> {
            if (text(message.value()).equals("poison")) {
                throw new PoisonException("cannot parse");
            }
        })) {
            SOON.until(() -> work(client).acked() == 1 && work(client).dead() == 1);
        }
        send(client, "jobs", "waiting");
    }

    /** Checks a broker into which the cluster was restored, and uses its topics. */
    static void verify(SecuredBroker broker) {
        MillraceClient client = broker.admin();
        assertThat(committed(client, "orders")).containsExactly("b", "c", "d");
        assertThat(committed(client, "ledger")).containsExactly("committed", "plain");
        assertThat(committed(client, "scratch")).isEmpty();
        assertThat(position(client, "billing", ORDERS)).isEqualTo(2);
        assertThat(client.groups().describe("billing").group().pausedPartitions())
                .isOne();
        TopicDescription orders = client.admin().describeTopic("orders");
        assertThat(orders.config()).containsEntry("retention.millis", "3600000");
        assertThat(orders.partitions())
                .extracting(PartitionDescription::keyLow)
                .containsExactly(0L, 1L << 30, 1L << 29);
        assertThat(shards(client, "invoices")).isEqualTo(shards(client, "orders"));
        assertThat(metadata(broker).image().exchanges(Namespace.DEFAULT).get("events"))
                .isEqualTo(EXCHANGE.with(BINDING));
        assertThat(broker.access().rules()).contains(RULE);
        assertThat(broker.access().login("alice", SecuredBroker.PASSWORD).token())
                .isNotEmpty();
        assertThat(client.admin().quotas().list()).anyMatch(one -> one.limit() == 5_000_000);
        try (MillraceClient acme = broker.connect("acme", "")) {
            assertThat(committed(acme, "orders")).containsExactly("acme");
        }
        verifyQueue(client);

        send(client, "orders", "e");
        commit(client, "billing", ORDERS, OffsetGaps.SIZE + 5);
        client.transactions("open").run(transaction -> transaction.send(record("ledger", "again")));
        assertThat(committed(client, "orders")).containsExactly("b", "c", "d", "e");
        SOON.untilAsserted(
                () -> assertThat(committed(client, "ledger")).containsExactly("committed", "plain", "again"));
    }

    private static void verifyQueue(MillraceClient client) {
        assertThat(client.queues().dead("work", 10))
                .extracting(dead -> dead.message().offset())
                .containsExactly(1L);
        Queue<String> handled = new ConcurrentLinkedQueue<>();
        try (QueueWorker _ =
                client.work("work").handle(message -> handled.add(text(message.value()) + " " + message.attempt()))) {
            SOON.until(() -> work(client).acked() == 2);
        }
        // On a busy machine the short lease can expire, which begins another attempt.
        assertThat(handled).isNotEmpty().doesNotHaveDuplicates().allMatch(one -> one.startsWith("waiting "));
    }

    private static MetadataShard metadata(SecuredBroker broker) {
        return broker.broker.broker.core().metadata();
    }

    private static QueueDescription.Partition work(MillraceClient client) {
        return client.queues().describe("work").partitions().get(0);
    }

    private static List<Integer> shards(MillraceClient client, String topic) {
        return client.admin().describeTopic(topic).partitions().stream()
                .map(PartitionDescription::shard)
                .toList();
    }

    /** Appends each value to partition 0, in a batch of its own. */
    static void send(MillraceClient client, String topic, String... values) {
        try (Producer producer = client.newProducer()) {
            for (String value : values) {
                producer.send(record(topic, value).toPartition(0)).join();
            }
        }
    }

    static void commit(MillraceClient client, String group, TopicPartition partition, long offset) {
        try (Consumer consumer = client.newConsumer()) {
            consumer.replay(Replay.of(partition.topic())
                    .partitions(partition.partition())
                    .group(group)
                    .follow());
            consumer.commit(Map.of(partition, offset));
        }
    }

    static long position(MillraceClient client, String group, TopicPartition partition) {
        return client.admin().positions(group, partition.topic()).stream()
                .filter(one -> one.topicPartition().equals(partition))
                .mapToLong(GroupPosition::position)
                .findAny()
                .orElseThrow();
    }

    private static String text(byte @Nullable [] value) {
        return new String(Objects.requireNonNull(value), UTF_8);
    }
}
