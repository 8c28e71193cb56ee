package io.millrace.bench.measure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Address;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueSettings;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.cluster.ProcessCost;
import io.millrace.management.PolicyDefinition;
import io.millrace.testing.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Creates many queues together with their topics, and applies a policy to them. */
@Timeout(3600)
class DeclaredQueuesMeasurement {
    private static final int QUEUES = TestSize.of(100, 10_000);
    private static final int CALLERS = 100;
    private static final Duration STRETCH = Duration.ofSeconds(5);

    /** Other queues come first, so that the brokers have compiled the code. */
    @Test
    void anIdleQueueCostsRows(@TempDir Path directory) throws Exception {
        try (ForkedCluster cluster = ForkedCluster.in(directory).start();
                MillraceClient client = Millrace.connect(cluster.bootstrap())) {
            cluster.awaitLeadersInPlace();
            List<Long> pids = cluster.ids().stream().map(cluster::pid).toList();
            double cold = create(client, "first-");
            double idleBefore = settledCores(pids);
            long heapBefore = ProcessCost.liveHeapBytes(pids);

            double warm = create(client, "queue-");
            assertThat(client.queues().list()).hasSize(2 * QUEUES);
            double idle = settledCores(pids);
            Figures.print(
                    "queue: %,d queues with their topics on 3 brokers, by %d callers: %,.0f created a second, and %,.0f after a start; %,.0f bytes of heap for each on each broker; idle, all brokers take %.1f %% of a core, and %.1f %% before",
                    QUEUES,
                    CALLERS,
                    warm,
                    cold,
                    (double) (ProcessCost.liveHeapBytes(pids) - heapBefore) / QUEUES / 3,
                    idle * 100,
                    idleBefore * 100);
        }
    }

    /** Each queue has two messages, and the policy keeps one. The dead letters prove that every leader enforces it. */
    @Test
    void aPolicyTakesEffect(@TempDir Path directory) throws Exception {
        try (ForkedCluster cluster =
                        ForkedCluster.in(directory).onLoopback().withAmqp().start();
                MillraceClient client = Millrace.connect(cluster.bootstrap());
                Connection connection = connectWhenHealthy(cluster)) {
            Channel channel = connection.createChannel();
            channel.queueDeclare("dead", true, false, false, null);
            callAll(CALLERS, first -> () -> fill(cluster, first));
            Map<String, Object> keys =
                    Map.of("max-length", 1L, "dead-letter-exchange", "", "dead-letter-routing-key", "dead");

            long begun = System.nanoTime();
            client.policies()
                    .set(new PolicyDefinition(
                            PolicyDefinition.Kind.POLICY, "short", "^queue-", "queues", 0, new TreeMap<>(keys)));
            Figures.print(
                    "policy: stored for %,d queues on 3 brokers after %.1f s", QUEUES, Figures.secondsSince(begun));
            await().atMost(Duration.ofMinutes(5)).until(() -> channel.messageCount("dead") >= QUEUES);
            double seconds = Figures.secondsSince(begun);

            Figures.print("policy: each of %,d queues has dead-lettered its surplus after %.1f s", QUEUES, seconds);
        }
    }

    private static Connection connectWhenHealthy(ForkedCluster cluster) throws Exception {
        cluster.awaitHealthy();
        cluster.awaitLeadersInPlace();
        return connect(cluster);
    }

    private static Connection connect(ForkedCluster cluster) throws Exception {
        return new ConnectionFactory().newConnection(List.of(new Address(cluster.host(1), cluster.amqpPort(1))));
    }

    /** Declares and fills the queues of one caller. A connection declares one queue at a time, so each has its own. */
    private static boolean fill(ForkedCluster cluster, int first) throws Exception {
        try (Connection connection = connect(cluster);
                Channel channel = connection.createChannel()) {
            channel.confirmSelect();
            for (int number = first; number < QUEUES; number += CALLERS) {
                channel.queueDeclare("queue-" + number, true, false, false, null);
                channel.basicPublish("", "queue-" + number, null, new byte[100]);
                channel.basicPublish("", "queue-" + number, null, new byte[100]);
            }
            channel.waitForConfirmsOrDie(120_000);
            return true;
        }
    }

    /** Returns the queues a second. */
    private static double create(MillraceClient client, String prefix) throws Exception {
        long begun = System.nanoTime();
        callAll(
                QUEUES,
                number ->
                        () -> client.queues().createWithTopic(prefix + number, prefix + number, QueueSettings.DEFAULT));
        return QUEUES / Figures.secondsSince(begun);
    }

    private static void callAll(int count, IntFunction<Callable<Object>> call) throws Exception {
        ExecutorService callers = Executors.newFixedThreadPool(CALLERS);
        try {
            for (Future<Object> result :
                    callers.invokeAll(IntStream.range(0, count).mapToObj(call).toList())) {
                result.get();
            }
        } finally {
            callers.shutdownNow();
        }
    }

    /** The first measurement outlasts the work that brokers postpone after many declares. */
    private static double settledCores(List<Long> pids) throws InterruptedException {
        var unused = ProcessCost.idleCores(pids, STRETCH);
        return ProcessCost.idleCores(pids, STRETCH);
    }
}
