package io.millrace.it.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.ClientConfig;
import io.millrace.client.GroupSummary;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.PoisonException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.StartAt;
import io.millrace.client.Subscription;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three namespaces use the same names on three brokers. Their clients reach one broker, which forwards. */
@Nightly
@Timeout(600)
final class NamespacesIT {
    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final List<String> NAMESPACES = List.of("default", "acme", "other");
    private static final int RECORDS = 60;

    @Test
    void eachNamespaceHasItsOwnRecordsGroupsAndQueuesAlsoAfterKills(@TempDir Path directory) {
        try (ForkedCluster cluster = ForkedCluster.in(directory).start()) {
            cluster.awaitLeadersInPlace();
            for (String namespace : NAMESPACES) {
                try (MillraceClient client = connect(cluster, namespace)) {
                    if (!namespace.equals("default")) {
                        client.namespaces().create(namespace);
                    }
                    // Another number of partitions gives a name other leaders in each namespace.
                    client.admin().createTopic(NewTopic.of("orders", 4 + NAMESPACES.indexOf(namespace)));
                    client.queues().createWithTopic("letters", "letters", QueueSettings.DEFAULT);
                    client.queues()
                            .create("work", "orders", true, QueueSettings.DEFAULT.withDeadLetterTopic("letters"));
                }
            }
            NAMESPACES.forEach(namespace -> writeAndRead(cluster, namespace, 0));
            await().atMost(PATIENCE).untilAsserted(() -> {
                assertThat(series(cluster, "millrace_topic_records"))
                        .contains("{topic='orders'}", "{millrace_namespace='acme',topic='orders'}");
                assertThat(series(cluster, "millrace_queue_pending_messages"))
                        .contains("{millrace_namespace='other',queue='work'}");
                assertThat(series(cluster, "millrace_group_lag_records"))
                        .contains("{group='billing',millrace_namespace='acme',topic='orders'}");
            });

            cluster.ids().forEach(cluster::kill);
            cluster.ids().forEach(cluster::restart);
            cluster.awaitHealthy();
            NAMESPACES.forEach(namespace -> writeAndRead(cluster, namespace, RECORDS));
            System.out.printf(
                    "namespaces: %d with the same names, %d records each, read by a group, a queue and its dead letters, before and after kill -9 of all brokers%n",
                    NAMESPACES.size(), 2 * RECORDS);
        }
    }

    /** Returns the labels of a metric at all brokers, with single quotes. */
    private static String series(ForkedCluster cluster, String metric) {
        return cluster.ids().stream()
                .map(id -> cluster.metrics(id).values(metric).keySet().toString())
                .collect(Collectors.joining())
                .replace('"', '\'');
    }

    private static MillraceClient connect(ForkedCluster cluster, String namespace) {
        return Millrace.connect(ClientConfig.builder()
                .bootstrap(cluster.bootstrap(1 + NAMESPACES.indexOf(namespace)))
                .forward(true)
                .namespace(namespace)
                .build());
    }

    private static void writeAndRead(ForkedCluster cluster, String namespace, int first) {
        List<String> values = IntStream.range(first, first + RECORDS)
                .mapToObj(number -> namespace + " " + number)
                .toList();
        Set<String> ofGroup = ConcurrentHashMap.newKeySet();
        Set<String> dead = ConcurrentHashMap.newKeySet();
        try (MillraceClient client = connect(cluster, namespace);
                Producer producer = client.newProducer();
                Subscription _ = client.subscribe("orders")
                        .group("billing")
                        .from(StartAt.start())
                        .handle(record -> ofGroup.add(text(record.value())));
                QueueWorker _ = client.work("work").handle(message -> {
                    throw new PoisonException("never");
                });
                QueueWorker _ = client.work("letters").handle(message -> dead.add(text(message.value())))) {
            values.stream()
                    .map(value ->
                            producer.send(ProducerRecord.of("orders", value.getBytes(UTF_8), value.getBytes(UTF_8))))
                    .toList()
                    .forEach(CompletableFuture::join);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(List.of(ofGroup, dead)).allMatch(seen -> seen.containsAll(values)));
            assertThat(List.of(ofGroup, dead))
                    .allSatisfy(seen -> assertThat(seen).allMatch(value -> value.startsWith(namespace)));
            assertThat(client.groups().list().groups()).map(GroupSummary::name).containsExactly("billing");
            assertThat(client.groups().describe("billing").partitions()).hasSize(4 + NAMESPACES.indexOf(namespace));
        }
    }

    private static String text(byte @Nullable [] value) {
        return new String(Objects.requireNonNull(value), UTF_8);
    }
}
