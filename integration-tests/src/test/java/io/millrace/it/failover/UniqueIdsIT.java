package io.millrace.it.failover;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.TopicPartition;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.IdSender;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three producers send messages with ids, every fifth of them by two, while one leader after another is killed: each is stored once.
 */
@Nightly
@Timeout(3600)
class UniqueIdsIT {
    private static final int IDS = 20_000;
    private static final int PRODUCERS = 3;
    private static final int LEADERS = 3;

    @Test
    void eachIdIsStoredOnceWhoeverSendsItAndWhoeverLeads(@TempDir Path directory) throws InterruptedException {
        try (ForkedCluster cluster = ForkedCluster.in(directory).start()) {
            cluster.awaitHealthy();
            cluster.createTopic(NewTopic.of("jobs", 6)
                    .replicatedBy(3)
                    .configuredBy(Map.of(
                            "message.id.window.millis",
                            Long.toString(Duration.ofHours(2).toMillis()))));
            long begin = System.nanoTime();
            List<IdSender> senders = new ArrayList<>();
            List<Thread> threads = new ArrayList<>();
            for (int producer = 0; producer < PRODUCERS; producer++) {
                IdSender sender = new IdSender(cluster.bootstrap(), "jobs", ids(producer));
                senders.add(sender);
                threads.add(new Thread(sender, "sender-" + producer));
            }
            threads.forEach(Thread::start);
            for (int killed = 1; killed <= LEADERS; killed++) {
                long share = (long) IDS * killed / (LEADERS + 1);
                await("share " + killed + " of the ids is acknowledged")
                        .atMost(Duration.ofMinutes(30))
                        .until(() -> senders.stream()
                                        .mapToLong(IdSender::acknowledged)
                                        .sum()
                                >= share);
                int partition = killed;
                cluster.kill(await("a leader")
                        .atMost(Duration.ofMinutes(2))
                        .until(() -> cluster.leader("jobs", partition), leader -> leader > 0));
                cluster.repair();
                cluster.awaitHealthy();
            }
            for (Thread thread : threads) {
                thread.join();
            }
            BitSet stored = new BitSet(IDS);
            long records = read(cluster, stored);
            assertThat(stored.cardinality()).as("ids stored").isEqualTo(IDS);
            assertThat(records).as("records, each with an id of its own").isEqualTo(IDS);
            long twice =
                    IntStream.range(0, IDS).filter(UniqueIdsIT::isSentByTwo).count();
            long duplicates = senders.stream().mapToLong(IdSender::duplicates).sum();
            assertThat(duplicates).isGreaterThanOrEqualTo(twice);
            System.out.printf(
                    "unique ids: %,d of %d producers, %,d of them sent by two, %,d sends done again, %d leaders killed: each stored once, %d s%n",
                    IDS,
                    PRODUCERS,
                    twice,
                    senders.stream().mapToLong(IdSender::again).sum(),
                    LEADERS,
                    Duration.ofNanos(System.nanoTime() - begin).toSeconds());
        }
    }

    /** Its share, and the fifth of the next producer's share that both send. */
    private static IntStream ids(int producer) {
        return IntStream.range(0, IDS)
                .filter(id -> id % PRODUCERS == producer
                        || (isSentByTwo(id) && id % PRODUCERS == (producer + 1) % PRODUCERS));
    }

    private static boolean isSentByTwo(int id) {
        return id % 5 == 0;
    }

    /** Marks the ids that are there; answers how many records there are. */
    private static long read(ForkedCluster cluster, BitSet stored) {
        try (MillraceClient client = Millrace.connect(cluster.bootstrap());
                Consumer consumer = client.newConsumer()) {
            consumer.assign("jobs");
            Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
            long records = 0;
            while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                for (ConsumerRecord record : consumer.poll(Duration.ofMillis(200))) {
                    stored.set(Integer.parseInt(new String(Objects.requireNonNull(record.value()), UTF_8)));
                    records++;
                }
            }
            return records;
        }
    }
}
