package io.millrace.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import io.millrace.client.admin.ClusterDescription;
import io.millrace.it.cluster.CliTool;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.cluster.Network;
import io.millrace.testing.Nightly;
import io.millrace.testing.Prerequisites;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The network drops all packets between one broker and the others, without closing a connection. Clients reach every broker.
 * The tests print how long each recovery takes.
 */
@Nightly
@Timeout(600)
class SilentCutIT {
    private static final Duration CUT = Duration.ofSeconds(30);

    /** A dead connection that is still in use delays entries for about as long as the network was cut. */
    private static final Duration SOON = CUT.multipliedBy(2).dividedBy(3);

    private static final Duration GIVEN_UP = Duration.ofSeconds(60);
    private static final int CLIENTS = 16;
    private static final TopicPartition FIRST = new TopicPartition("t", 0);

    @TempDir
    private static Path directory;

    private static ForkedCluster cluster;

    @BeforeAll
    static void start() {
        cluster = ForkedCluster.in(directory).start();
        cluster.awaitHealthy();
        cluster.createTopic(NewTopic.of("t", 3).replicatedBy(3));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static void cut(int broker) {
        Network network = cluster.network();
        for (int other : cluster.ids()) {
            if (other != broker) {
                network.cut(broker, other);
                network.cut(other, broker);
            }
        }
    }

    private static void heal() {
        for (int id : cluster.ids()) {
            for (int other : cluster.ids()) {
                cluster.network().heal(id, other);
            }
        }
    }

    private static int leader() throws InterruptedException {
        int leader = cluster.leader("t", 0);
        while (leader == 0) { // nobody answered in time
            TimeUnit.MILLISECONDS.sleep(50);
            leader = cluster.leader("t", 0);
        }
        return leader;
    }

    /** A record that says when it was sent. */
    private static ProducerRecord now() {
        return ProducerRecord.of(
                        "t",
                        ByteBuffer.allocate(Long.BYTES)
                                .putLong(System.nanoTime())
                                .array())
                .toPartition(0);
    }

    @Test
    void aFollowerHasNewEntriesSoonAfterTheNetworkIsBack() throws Exception {
        Prerequisites.require(cluster.network().hasFaults(), "network namespaces need root and the ip command");
        try (MillraceClient client = Millrace.connect(cluster.bootstrap());
                Producer producer = client.newProducer()) {
            producer.send(now()).get();
            int leader = leader();
            int follower = leader % 3 + 1;
            cut(follower);
            long until = System.nanoTime() + CUT.toNanos();
            while (System.nanoTime() < until) {
                producer.send(now()).get();
                TimeUnit.MILLISECONDS.sleep(20);
            }
            Map<Integer, Long> ends = applied(leader);
            heal();
            long begin = System.nanoTime();
            while (!hasCome(follower, ends)) {
                assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(GIVEN_UP.plus(CUT));
                TimeUnit.MILLISECONDS.sleep(50);
            }
            Duration took = Duration.ofNanos(System.nanoTime() - begin);
            System.out.printf(
                    "silent cut: a follower cut off for %d s has all entries %d ms after%n",
                    CUT.toSeconds(), took.toMillis());
            assertThat(took).isLessThan(SOON);
        }
    }

    /** By shard, as the broker itself tells. */
    private static Map<Integer, Long> applied(int broker) {
        try (MillraceClient client = Millrace.connect(cluster.bootstrap(broker))) {
            Map<Integer, Long> applied = new TreeMap<>();
            for (ClusterDescription.Shard shard :
                    client.admin().describeCluster().shards()) {
                for (ClusterDescription.Replica each : shard.replicas()) {
                    if (each.broker() == broker) {
                        applied.put(shard.id(), each.appliedIndex());
                    }
                }
            }
            return applied;
        }
    }

    private static boolean hasCome(int broker, Map<Integer, Long> ends) {
        try {
            Map<Integer, Long> now = applied(broker);
            return ends.entrySet().stream().allMatch(end -> now.getOrDefault(end.getKey(), -1L) >= end.getValue());
        } catch (MillraceException e) {
            return false;
        }
    }

    @Test
    void clientsLeaveAFormerLeaderThatIsCutOffFromTheOthers() throws Exception {
        Prerequisites.require(cluster.network().hasFaults(), "network namespaces need root and the ip command");
        List<MillraceClient> clients = new ArrayList<>();
        Arrivals arrivals = new Arrivals();
        try {
            for (int i = 0; i < CLIENTS + 7; i++) { // one for each use: none learns from another what it missed itself
                clients.add(Millrace.connect(cluster.bootstrap()));
            }
            clients.get(0).queues().create("q", "t", false, QueueSettings.DEFAULT);
            for (int i = 0; i < CLIENTS; i++) {
                read(clients.get(i), arrivals, "reader " + i);
            }
            for (int i = CLIENTS; i < CLIENTS + 3; i++) {
                clients.get(i)
                        .subscribe("t")
                        .group("g")
                        .from(StartAt.end())
                        .handle(each -> arrivals.came("group", each.value())); // from the member that has the partition
                clients.get(i + 3).work("q").handle(each -> arrivals.came("queue", each.value()));
            }
            try (Producer producer = clients.get(CLIENTS + 6).newProducer()) {
                int leader = leader();
                arrivals.awaitAll(producer, System.nanoTime(), CLIENTS + 2, GIVEN_UP);
                long begin = System.nanoTime();
                cut(leader);
                var _ = producer.send(now()); // it waits for the next leader
                Duration elected = awaitAnotherLeader(leader, begin);
                Map<String, Duration> gaps = arrivals.awaitAll(producer, begin, CLIENTS + 2, GIVEN_UP);
                System.out.println("former leader cut off: another one after " + elected
                        + ", a record that was sent later after " + gaps);
                for (MillraceClient each : clients) {
                    long asked = System.nanoTime();
                    assertThat(each.admin().positions("g", "t")).hasSize(3);
                    each.admin().createTopic(NewTopic.of("t" + clients.indexOf(each), 1));
                    assertThat(Duration.ofNanos(System.nanoTime() - asked)).isLessThan(SOON);
                }
                CliTool tool = CliTool.in(directory, cluster.bootstrap());
                for (int i = 0; i < 4; i++) { // each begins at a random broker
                    long asked = System.nanoTime();
                    assertThat(tool.runWith("12345678\n", "produce", "t").exitCode())
                            .isZero();
                    assertThat(tool.run("group", "describe", "g").exitCode()).isZero();
                    assertThat(tool.run("topic", "create", "made" + i).exitCode())
                            .isZero();
                    System.out.println("three commands took " + (System.nanoTime() - asked) / 1_000_000 + " ms");
                    assertThat(Duration.ofNanos(System.nanoTime() - asked)).isLessThan(SOON.multipliedBy(2));
                }
                assertThat(gaps).allSatisfy((who, gap) -> assertThat(gap).isLessThan(elected.plus(SOON)));
            }
        } finally {
            heal();
            clients.forEach(MillraceClient::close);
            cluster.awaitHealthy();
        }
    }

    /** As a broker tells that was not cut off; how long after {@code since}. */
    private static Duration awaitAnotherLeader(int former, long since) throws InterruptedException {
        try (MillraceClient client = Millrace.connect(cluster.bootstrap(former % 3 + 1))) {
            while (true) {
                int leader = leader(client);
                Duration took = Duration.ofNanos(System.nanoTime() - since);
                if (leader > 0 && leader != former) {
                    return took;
                }
                assertThat(took).isLessThan(GIVEN_UP);
                TimeUnit.MILLISECONDS.sleep(20);
            }
        }
    }

    /** 0: none is known, or no answer came in time. */
    private static int leader(MillraceClient client) {
        try {
            return client.admin().describeTopic("t").partitions().get(0).leader();
        } catch (MillraceException e) {
            return 0;
        }
    }

    private static void read(MillraceClient client, Arrivals arrivals, String name) {
        Thread thread = new Thread(
                () -> {
                    try (Consumer consumer = client.newConsumer()) {
                        consumer.assign(List.of(FIRST));
                        while (true) {
                            for (ConsumerRecord each : consumer.poll(Duration.ofMillis(200))) {
                                arrivals.came(name, each.value());
                            }
                        }
                    } catch (MillraceException e) {
                        System.out.println(name + " ends: " + e.getMessage()); // the client is closed
                    }
                },
                name);
        thread.setDaemon(true);
        thread.start();
    }

    /** When the newest record that came to each reader was sent, and how long ago it came. */
    private static final class Arrivals {
        private final Map<String, long[]> newest = new ConcurrentHashMap<>();

        void came(String who, byte @Nullable [] value) {
            assertThat(value).isNotNull();
            long[] now = {ByteBuffer.wrap(value).getLong(), System.nanoTime()};
            newest.merge(who, now, (before, next) -> next[0] - before[0] > 0 ? next : before);
        }

        /** Sends records until each of so many readers has one that was sent after {@code since}; how long after that each had it. */
        Map<String, Duration> awaitAll(Producer producer, long since, int count, Duration deadline)
                throws InterruptedException {
            Map<String, Duration> came = new TreeMap<>();
            while (came.size() < count) {
                var _ = producer.send(now());
                TimeUnit.MILLISECONDS.sleep(20);
                newest.forEach((who, times) -> {
                    if (times[0] - since > 0) {
                        came.putIfAbsent(who, Duration.ofNanos(times[1] - since));
                    }
                });
                assertThat(Duration.ofNanos(System.nanoTime() - since))
                        .as("only these go on: %s", came)
                        .isLessThan(deadline);
            }
            return came;
        }
    }
}
