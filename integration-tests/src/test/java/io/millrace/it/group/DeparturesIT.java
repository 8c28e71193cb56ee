package io.millrace.it.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.load.ClientProcess;
import io.millrace.it.load.Tower;
import io.millrace.testing.Checkout;
import io.millrace.testing.Nightly;
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real events through a group of four processes that are killed at random, each with sixteen workers of its own pace: every departure is handled, and those of an airport in their order.
 */
@Nightly
@Timeout(1200)
class DeparturesIT {
    private static final String TOPIC = "departures";
    private static final String GROUP = "towers";
    private static final int PARTITIONS = 8;
    private static final int MEMBERS = 4;
    private static final int KILLS = 4;

    private static final Path FLIGHTS = Checkout.root().resolve("deploy/demo/flights-200k.ndjson.gz");

    /** So many of them at most. */
    private static final long EVENTS = 50_000;

    @TempDir
    Path directory;

    private final List<Process> members = new ArrayList<>();
    private long sent;
    private long delays;
    private int started;

    @Test
    void handlesAllInTheirOrderWhoeverIsKilled() throws Exception {
        SplittableRandom random = new SplittableRandom(20010101);
        try (ForkedBroker broker = ForkedBroker.in(directory.resolve("broker")).start();
                MillraceClient client = Millrace.connect(broker.bootstrap())) {
            client.admin().createTopic(NewTopic.of(TOPIC, PARTITIONS));
            send(client);
            long begin = System.nanoTime();
            for (int i = 0; i < MEMBERS; i++) {
                members.add(member(broker));
            }
            for (int kill = 1; kill <= KILLS; kill++) {
                long left = sent - sent * kill / (KILLS + 1);
                await().atMost(Duration.ofMinutes(10)).until(() -> lag(client) <= left);
                members.remove(random.nextInt(MEMBERS)).destroyForcibly().waitFor();
                members.add(member(broker));
            }
            await().atMost(Duration.ofMinutes(10)).until(() -> lag(client) == 0);
            long millis = Duration.ofNanos(System.nanoTime() - begin).toMillis();
            check(millis);
        } finally {
            members.forEach(Process::destroyForcibly);
        }
    }

    private void send(MillraceClient client) throws IOException {
        try (Producer producer = client.newProducer();
                BufferedReader lines = new BufferedReader(
                        new InputStreamReader(new GZIPInputStream(Files.newInputStream(FLIGHTS)), UTF_8))) {
            for (String line = lines.readLine(); line != null && sent < EVENTS; line = lines.readLine()) {
                producer.send(
                        ProducerRecord.of(TOPIC, Tower.field(line, "origin").getBytes(UTF_8), line.getBytes(UTF_8)),
                        (metadata, error) -> {});
                delays += Integer.parseInt(Tower.field(line, "delay"));
                sent++;
            }
        }
    }

    private Process member(ForkedBroker broker) throws IOException {
        int number = started++;
        return ClientProcess.start(
                Tower.class,
                directory.resolve("said-" + number),
                broker.bootstrap(),
                TOPIC,
                GROUP,
                directory.resolve("notes-" + number).toString());
    }

    /** All of it, as long as the group does not exist. */
    private long lag(MillraceClient client) {
        try {
            return client.admin().positions(GROUP, TOPIC).stream()
                    .mapToLong(each -> each.lag().orElse(each.logEnd()))
                    .sum();
        } catch (MillraceException e) {
            return sent;
        }
    }

    /** When each departure was handled first. */
    private void check(long millis) throws IOException {
        Map<Integer, Map<Long, Tower.Note>> first = new HashMap<>();
        long notes = 0;
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.filter(each -> each.getFileName().toString().startsWith("notes-"))
                    .toList()) {
                long count = Files.size(file) / Tower.Note.BYTES;
                notes += count;
                try (DataInputStream in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
                    for (long i = 0; i < count; i++) {
                        Tower.Note note = Tower.Note.read(in);
                        first.computeIfAbsent(note.partition(), any -> new HashMap<>())
                                .merge(note.offset(), note, (a, b) -> a.endNanos() - b.endNanos() <= 0 ? a : b);
                    }
                }
            }
        }
        long handled = 0;
        long sum = 0;
        long inversions = 0;
        for (Map<Long, Tower.Note> partition : first.values()) {
            Map<Integer, Long> last = new HashMap<>();
            for (long offset = 0; offset < partition.size(); offset++) {
                Tower.Note note = partition.get(offset);
                if (note == null) {
                    continue; // the count below tells
                }
                handled++;
                sum += note.delay();
                Long before = last.put(note.origin(), note.endNanos());
                inversions += before != null && before - note.endNanos() >= 0 ? 1 : 0;
            }
        }
        System.out.printf(
                "departures: %,d handled in %.1f s by %d members of which %d were killed, %,d of them twice, sum of delays %,d, %d out of order%n",
                handled, millis / 1000.0, started, KILLS, notes - handled, sum, inversions);
        assertThat(handled).isEqualTo(sent);
        assertThat(sum).isEqualTo(delays);
        assertThat(inversions).isZero();
    }
}
