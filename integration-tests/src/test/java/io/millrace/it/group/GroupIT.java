package io.millrace.it.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.GroupPosition;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.Subscription;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Meanwhile;
import io.millrace.it.load.Reader;
import io.millrace.testing.Nightly;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A group of eight members on 32 partitions, under load: one joins, one leaves, one is killed, and then a broker is killed. Every record is handled, each key's in order, and the positions end where the
 * partitions do. Prints the longest time for which a partition that kept its owner got nothing.
 */
@Nightly
@Timeout(300)
class GroupIT {
    private static final int PARTITIONS = 32;
    private static final int MEMBERS = 8;
    private static final int KEYS = 200;

    /** One record for each partition. */
    private static final Duration PACE = Duration.ofMillis(50);

    /** Who handled a partition last, and when; the longest pause between two records of one owner. */
    private final Map<Integer, String> owners = new ConcurrentHashMap<>();

    private final Map<Integer, Long> lastNanos = new ConcurrentHashMap<>();
    private final AtomicLong longestNanos = new AtomicLong();

    private final Map<String, Long> lastOfKey = new ConcurrentHashMap<>();
    private final Set<Long> handled = new ConcurrentSkipListSet<>();
    private final Set<String> inversions = new ConcurrentSkipListSet<>();
    private final AtomicLong again = new AtomicLong();

    @Test
    void membersComeAndGoAndTheCoordinatorDies(@TempDir Path directory) throws Exception {
        try (ForkedCluster cluster = ForkedCluster.in(directory).start();
                MillraceClient client = Millrace.connect(cluster.bootstrap())) {
            cluster.awaitHealthy();
            cluster.createTopic(NewTopic.of("t", PARTITIONS).replicatedBy(3));
            AtomicLong sent = new AtomicLong();
            Deque<Subscription> members = new ArrayDeque<>();
            try (Meanwhile producing = Meanwhile.run("producer", goesOn -> produce(client, sent, goesOn))) {
                for (int i = 0; i < MEMBERS; i++) {
                    members.add(member(client, "m" + i));
                }
                await().atMost(Duration.ofMinutes(2))
                        .until(() -> Set.copyOf(owners.values()).size() == MEMBERS);

                phase("nothing happens", sent, () -> {});
                phase("a member joins", sent, () -> members.add(member(client, "late")));
                assertThat(again)
                        .as("records handled twice while nobody crashed")
                        .hasValue(0);
                phase("a member leaves", sent, () -> members.remove().close());
                assertThat(again)
                        .as("records handled twice while nobody crashed")
                        .hasValue(0);
                Path notes = directory.resolve("notes");
                Process doomed = Reader.start(cluster.bootstrap(), "t", "g", notes);
                await().atMost(Duration.ofMinutes(2))
                        .until(() -> Reader.notes(notes).size() > 100);
                phase("a member is killed", sent, () -> {
                    kill(doomed);
                    takeOver(notes);
                });
                phase("a broker is killed", sent, () -> cluster.kill(2));
                cluster.repair();
                producing.finish();
            }
            await().atMost(Duration.ofSeconds(60)).until(() -> handled.size() == sent.get());
            members.forEach(Subscription::close);
            assertThat(inversions).isEmpty();
            assertThat(client.admin().positions("g", "t"))
                    .allSatisfy(each -> assertThat(each.lag().orElseThrow()).isZero())
                    .extracting(GroupPosition::position)
                    .hasSize(PARTITIONS);
            System.out.printf("group: %,d records handled, %,d of them twice%n", handled.size(), again.get());
        }
    }

    private static void kill(Process doomed) {
        doomed.destroyForcibly();
        doomed.onExit().orTimeout(20, TimeUnit.SECONDS).join();
    }

    /** What the other process did, as if it had been done here. */
    private void takeOver(Path notes) {
        try {
            for (Reader.Note note : Reader.notes(notes)) {
                handled.add(note.number());
                owners.put(note.partition(), "doomed");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** What happens, and fifteen hundred records after it. */
    private void phase(String what, AtomicLong sent, Runnable event) {
        longestNanos.set(0);
        event.run();
        long until = sent.get() + 1500;
        await().atMost(Duration.ofSeconds(60)).until(() -> handled.size() >= until);
        System.out.printf(
                "group: %-20s a partition that stayed got nothing for at most %d ms%n",
                what, Duration.ofNanos(longestNanos.get()).toMillis());
    }

    private static void produce(MillraceClient client, AtomicLong sent, BooleanSupplier goesOn) {
        try (Producer producer = client.newProducer()) {
            while (goesOn.getAsBoolean()) {
                for (int i = 0; i < PARTITIONS; i++) {
                    long number = sent.getAndIncrement();
                    producer.send(
                            ProducerRecord.of(
                                            "t",
                                            ("k" + number % KEYS).getBytes(UTF_8),
                                            Long.toString(number).getBytes(UTF_8))
                                    .toPartition((int) (number % PARTITIONS)),
                            (metadata, error) -> {});
                }
                LockSupport.parkNanos(PACE.toNanos());
            }
            producer.flush();
        }
    }

    private Subscription member(MillraceClient client, String name) {
        return client.subscribe("t").group("g").workers(2).handle(record -> handle(name, record));
    }

    private void handle(String member, ConsumerRecord record) {
        long now = System.nanoTime();
        Long before = lastNanos.put(record.partition(), now);
        if (member.equals(owners.put(record.partition(), member)) && before != null) {
            longestNanos.accumulateAndGet(now - before, Math::max);
        }
        long number = Long.parseLong(new String(Objects.requireNonNull(record.value()), UTF_8));
        if (!handled.add(number)) {
            again.incrementAndGet();
            return;
        }
        String key = record.partition() + "/" + number % KEYS;
        lastOfKey.merge(key, number, (last, next) -> {
            if (next < last) {
                inversions.add(key + ": " + next + " after " + last);
            }
            return Math.max(last, next);
        });
    }
}
