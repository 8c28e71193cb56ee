package io.millrace.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.it.cluster.ForkedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Programs for RabbitMQ publish 10,000 tasks a minute, while each broker is killed in turn, again and again.
 * {@code -Dmillrace.amqp.minutes=10} sets the duration. Prints the longest time in which no task was done.
 */
@EnabledIfSystemProperty(named = "millrace.amqp.minutes", matches = "[1-9][0-9]*")
final class AmqpEnduranceIT {
    private static final Path PROGRAM = Path.of("clients/amqp/confirmed.py").toAbsolutePath();
    private static final Duration DURATION = Duration.ofMinutes(Integer.getInteger("millrace.amqp.minutes", 1));
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int TASKS_A_MINUTE = 10_000;
    /** Each sender waits for the confirm of each task. */
    private static final int SENDERS = 9;

    private static final List<String> WORKERS = List.of("worker-1", "worker-2", "worker-3");

    @TempDir
    private Path directory;

    private final Map<String, Process> programs = new HashMap<>();
    private final ScheduledExecutorService watch = Executors.newSingleThreadScheduledExecutor();
    private final AtomicLong longestPauseNanos = new AtomicLong();

    @AfterEach
    void stop() {
        watch.shutdownNow();
        programs.values().forEach(Process::destroyForcibly);
    }

    @Test
    void everyConfirmedTaskIsDone() throws Exception {
        try (ForkedCluster cluster = ForkedCluster.start(directory, 3)) {
            assumeTrue(cluster.network().hasFaults(), "needs network namespaces");
            cluster.awaitHealthy();
            Path stop = directory.resolve("stop");
            for (int broker : cluster.ids()) {
                run(cluster, broker, WORKERS.get(broker - 1), "work");
            }
            List<String> senders = IntStream.range(0, SENDERS)
                    .mapToObj(number -> "sender-" + number + "-")
                    .toList();
            for (int i = 0; i < SENDERS; i++) {
                run(
                        cluster,
                        i % 3 + 1,
                        senders.get(i),
                        "send",
                        Integer.toString(Integer.MAX_VALUE),
                        stop.toString(),
                        senders.get(i),
                        Integer.toString(TASKS_A_MINUTE / SENDERS));
            }
            awaitEachWorker();
            watchPauses();

            int kills = 0;
            for (long end = System.nanoTime() + DURATION.toNanos(); System.nanoTime() - end < 0; kills++) {
                cluster.kill(kills % 3 + 1);
                cluster.restart(kills % 3 + 1);
                cluster.awaitHealthy();
                awaitEachWorker();
            }
            watch.shutdownNow();
            Files.createFile(stop);
            check(senders, kills);
        }
    }

    private void check(List<String> senders, int kills) throws Exception {
        Set<String> confirmed = new HashSet<>();
        int repeated = 0;
        for (String sender : senders) {
            assertThat(program(sender).waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            List<String> lines = Files.readAllLines(directory.resolve(sender));
            int count = Integer.parseInt(lines.get(lines.size() - 1).replace("confirmed ", ""));
            IntStream.range(0, count).forEach(number -> confirmed.add(sender + number));
            repeated += lines.size() - 1; // a sender repeats a task whose confirm was lost
        }
        await().atMost(PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> Set.copyOf(done()).containsAll(confirmed));
        List<String> done = done();
        int twice = done.size() - Set.copyOf(done).size();
        System.out.printf(
                "amqp: %,d tasks confirmed and done in %d minutes with %d kills of a broker, %d of them twice; senders repeated %d; the longest pause was %.1f s%n",
                confirmed.size(), DURATION.toMinutes(), kills, twice, repeated, longestPauseNanos.get() / 1e9);
        // A killed broker's worker had one task, and its last ack may have been on its way.
        assertThat(twice).isLessThanOrEqualTo(2 * kills + repeated);
    }

    private void run(ForkedCluster cluster, int broker, String name, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(cluster.network().wrapper(broker));
        command.addAll(List.of("/usr/bin/python3", PROGRAM.toString(), "5672"));
        command.addAll(List.of(arguments));
        programs.put(
                name,
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve(name).toFile())
                        .start());
    }

    private Process program(String name) {
        return Objects.requireNonNull(programs.get(name));
    }

    private long printedBytes(String program) {
        return directory.resolve(program).toFile().length();
    }

    /** Waits until each worker has done some hundred further tasks. */
    private void awaitEachWorker() {
        for (String worker : WORKERS) {
            long wanted = printedBytes(worker) + 3_000;
            await(worker)
                    .atMost(PATIENCE)
                    .failFast(worker + " has ended", () -> !program(worker).isAlive())
                    .until(() -> printedBytes(worker) >= wanted);
        }
    }

    private void watchPauses() {
        AtomicLong printed = new AtomicLong();
        AtomicLong sinceNanos = new AtomicLong(System.nanoTime());
        Runnable look = () -> {
            long now = System.nanoTime();
            longestPauseNanos.accumulateAndGet(now - sinceNanos.get(), Math::max);
            long bytes = WORKERS.stream().mapToLong(this::printedBytes).sum();
            if (printed.getAndSet(bytes) != bytes) {
                sinceNanos.set(now);
            }
        };
        var unused = watch.scheduleWithFixedDelay(look, 0, 100, TimeUnit.MILLISECONDS);
    }

    /** Returns the tasks that the workers have done, each as often as they did it. */
    private List<String> done() throws IOException {
        List<String> done = new ArrayList<>();
        for (String worker : WORKERS) {
            done.addAll(Files.readAllLines(directory.resolve(worker)));
        }
        return done;
    }
}
