package io.millrace.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.client.TopicDescription;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Programs written for RabbitMQ, while a worker and the broker are killed. */
@FullStage
final class AmqpIT {
    private static final Path PROGRAM = Path.of("clients/amqp/confirmed.py").toAbsolutePath();
    private static final String INTERPRETER = "/usr/bin/python3";
    private static final int TASKS = Integer.getInteger("millrace.rounds", 1) * 400;
    private static final int WORKERS = 2;
    private static final int USUAL_PORT = 5672;

    @TempDir
    private Path directory;

    private final List<Process> programs = new ArrayList<>();
    private final List<Path> outputs = new ArrayList<>();

    /** The first programs are the workers. */
    private int workers = WORKERS;

    @AfterEach
    void stop() {
        programs.forEach(Process::destroyForcibly);
    }

    @BeforeAll
    static void requirePika() throws Exception {
        assumeTrue(
                System.getenv("CI") != null
                        || new ProcessBuilder(INTERPRETER, "-c", "import pika")
                                        .start()
                                        .waitFor()
                                == 0,
                "Debian's python3-pika is not installed");
    }

    @Test
    void everyConfirmedTaskIsDone() throws Exception {
        int port = freePort();
        ForkedBroker broker = ForkedBroker.in(directory)
                .with("--amqp-port", Integer.toString(port))
                .start();
        try {
            for (int i = 0; i < WORKERS; i++) {
                run(List.of(), port, "work");
            }
            Process sender = run(List.of(), port, "send", Integer.toString(TASKS));
            awaitDone(TASKS / 4);
            programs.get(0).destroyForcibly().waitFor();
            awaitDone(TASKS / 2);
            broker.kill();
            broker = broker.restart();
            awaitAll(sender, TASKS);
        } finally {
            broker.close();
        }
    }

    /** The file has what RabbitMQ 3.10.8 answers to the same program. */
    @Test
    void answersAreThoseOfRabbitMq() throws Exception {
        int port = freePort();
        try (ForkedBroker broker = ForkedBroker.in(directory)
                .with("--amqp-port", Integer.toString(port))
                .start()) {
            Path transcript = directory.resolve("transcript.txt");
            Process program = new ProcessBuilder(
                            INTERPRETER, PROGRAM.resolveSibling("transcript.py").toString(), Integer.toString(port))
                    .redirectErrorStream(true)
                    .redirectOutput(transcript.toFile())
                    .start();
            programs.add(program);
            assertThat(program.waitFor(120, TimeUnit.SECONDS)).isTrue();
            assertThat(transcript).hasSameTextualContentAs(PROGRAM.resolveSibling("transcript.txt"));
            assertThat(broker).isNotNull();
        }
    }

    /** The programs know one broker each, and none of these leads the queue. */
    @Test
    void anotherBrokerLeadsTheQueueAndIsKilled() throws Exception {
        try (ForkedCluster cluster = startCluster()) {
            run(cluster.network().wrapper(1), USUAL_PORT, "send", "1").waitFor();
            int leader = leader(cluster, "confirmed");
            programs.clear();
            outputs.clear();
            for (int i = 1; i <= WORKERS; i++) {
                run(cluster.network().wrapper((leader + i - 1) % 3 + 1), USUAL_PORT, "work");
            }
            int tasks = TASKS / 8;
            Process sender =
                    run(cluster.network().wrapper(leader % 3 + 1), USUAL_PORT, "send", Integer.toString(tasks));
            awaitDone(tasks / 2);
            cluster.kill(leader);
            awaitAll(sender, tasks);
        }
    }

    /** Each broker has a worker. Programs at a killed broker connect again when it is back. */
    @Test
    void aWorkerAndEachBrokerAreKilledInTurn() throws Exception {
        try (ForkedCluster cluster = startCluster()) {
            workers = cluster.size() + 1;
            for (int i = 0; i < workers; i++) {
                run(cluster.network().wrapper(i % cluster.size() + 1), USUAL_PORT, "work");
            }
            Path stop = directory.resolve("stop");
            Process sender = run(
                    cluster.network().wrapper(1),
                    USUAL_PORT,
                    "send",
                    Integer.toString(Integer.MAX_VALUE),
                    stop.toString());
            awaitEachWorker(0);
            programs.get(0).destroyForcibly().waitFor();
            for (int broker : cluster.ids()) {
                awaitEachWorker(1);
                cluster.kill(broker);
                if (broker != 1) { // the sender has its broker
                    awaitDone(done().size() + TASKS / 20);
                }
                cluster.restart(broker);
                cluster.awaitHealthy();
            }
            awaitEachWorker(1);
            Files.createFile(stop);
            assertThat(sender.waitFor(120, TimeUnit.SECONDS)).isTrue();
            List<String> sent = Files.readAllLines(outputs.get(workers));
            int tasks = Integer.parseInt(sent.get(sent.size() - 1).replace("confirmed ", ""));
            // The killed worker had a task. A killed broker's worker had one, and its last ack may have been on its
            // way.
            awaitAll(sender, tasks, 1 + 2 * cluster.size(), " with a worker and each of 3 brokers killed");
        }
    }

    /** The killed broker leads a queue that clients of the others ask for, and has a client with temporary queues. */
    @Test
    void queuesOutliveTheirLeaderButNotTheirClients() throws Exception {
        try (ForkedCluster cluster = startCluster()) {
            awaitSuccess(life(cluster, 1, "declare", "counted"));
            int killed = leader(cluster, "counted");
            int other = killed % 3 + 1;
            awaitLines(life(cluster, killed, "hold"), 1);
            List<Process> counters = List.of(life(cluster, other, "count"), life(cluster, other % 3 + 1, "count"));
            counters.forEach(counter -> awaitLines(counter, 20));
            awaitSuccess(life(cluster, other, "locked", "claimed"));

            cluster.kill(killed);

            awaitSuccess(life(cluster, other, "claim", "claimed"));
            for (Process counter : counters) {
                awaitLines(counter, lines(counter).size() + 20);
                counter.destroyForcibly();
            }
            awaitSuccess(life(cluster, other, "renew", "renewed"));
            awaitSuccess(life(cluster, other, "gone", "exclusive"));
            awaitSuccess(life(cluster, other, "gone", "auto-delete"));
            awaitSuccess(life(cluster, other, "kept", "renewed"));
        }
    }

    /** A frozen broker closes no connection. The client has an unacked message for longer than a lease. */
    @Test
    void aClientKeepsItsConnectionWhileTheLeaderOfItsQueueIsFrozen() throws Exception {
        try (ForkedCluster cluster = startCluster()) {
            awaitSuccess(life(cluster, 1, "declare", "echo"));
            int frozen = leader(cluster, "echo");
            Process client = life(cluster, frozen % 3 + 1, "echo", "echo");
            awaitLines(client, 10);

            cluster.pause(frozen);

            int before = lines(client).size();
            for (int further = 50; further <= 200; further += 50) {
                awaitLines(client, before + further);
            }
        }
    }

    private ForkedCluster startCluster() {
        ForkedCluster cluster = ForkedCluster.start(directory, 3);
        try {
            // Each broker has a loopback interface of its own, and so the usual port.
            assumeTrue(cluster.network().hasFaults(), "needs network namespaces");
            cluster.awaitHealthy();
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private static int leader(ForkedCluster cluster, String queue) {
        String topic = cluster.admin().listTopics().stream()
                .map(TopicDescription::name)
                .filter(name -> name.startsWith("amqp-" + queue + "-"))
                .findAny()
                .orElseThrow();
        return cluster.leader(topic, 0);
    }

    private Process life(ForkedCluster cluster, int broker, String... arguments) throws IOException {
        return run(PROGRAM.resolveSibling("life.py"), cluster.network().wrapper(broker), USUAL_PORT, arguments);
    }

    private List<String> lines(Process program) throws IOException {
        return Files.readAllLines(outputs.get(programs.indexOf(program)));
    }

    private void awaitSuccess(Process program) throws Exception {
        assertThat(program.waitFor(60, TimeUnit.SECONDS))
                .as("%s", lines(program))
                .isTrue();
        assertThat(program.exitValue()).as("%s", lines(program)).isZero();
    }

    /** Waits for less time than the 30 s after which a broker gives up a call. */
    private void awaitLines(Process program, int count) {
        await().atMost(25, TimeUnit.SECONDS).untilAsserted(() -> {
            assertThat(program.isAlive()).as("%s", lines(program)).isTrue();
            assertThat(lines(program)).hasSizeGreaterThanOrEqualTo(count);
        });
    }

    /** Waits until each worker, from this one on, has done further tasks. */
    private void awaitEachWorker(int first) throws IOException {
        for (Process worker : programs.subList(first, workers)) {
            awaitLines(worker, lines(worker).size() + TASKS / 40);
        }
    }

    private void awaitAll(Process sender, int tasks) throws Exception {
        awaitAll(sender, tasks, WORKERS + 1, "");
    }

    /** @param inHand the most tasks that the workers had at the kills */
    private void awaitAll(Process sender, int tasks, int inHand, String kills) throws Exception {
        assertThat(sender.waitFor(120, TimeUnit.SECONDS)).isTrue();
        assertThat(sender.exitValue()).as("the sender: %s", lines(sender)).isZero();
        await().atMost(120, TimeUnit.SECONDS)
                .untilAsserted(() -> assertThat(Set.copyOf(done()))
                        .containsAll(IntStream.range(0, tasks)
                                .mapToObj(Integer::toString)
                                .toList()));
        int repeated = Files.readString(outputs.get(workers)).split("repeated", -1).length - 1;
        int twice = done().size() - tasks;
        System.out.println("amqp: " + tasks + " tasks confirmed and done" + kills + ", " + twice + " of them twice");
        // The sender repeats a task whose confirm was lost.
        assertThat(twice).isLessThanOrEqualTo(inHand + repeated);
    }

    private static int freePort() throws IOException {
        try (ServerSocket free = new ServerSocket(0)) {
            return free.getLocalPort();
        }
    }

    /** @param wrapper the command that runs the program where its broker is */
    private Process run(List<String> wrapper, int port, String... arguments) throws IOException {
        return run(PROGRAM, wrapper, port, arguments);
    }

    private Process run(Path script, List<String> wrapper, int port, String... arguments) throws IOException {
        Path output = directory.resolve("program-" + programs.size() + ".txt");
        List<String> command = new ArrayList<>(wrapper);
        command.addAll(List.of(INTERPRETER, script.toString(), Integer.toString(port)));
        command.addAll(List.of(arguments));
        Process program = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        programs.add(program);
        outputs.add(output);
        return program;
    }

    /** Returns the tasks that the workers have done, each as often as they did it. */
    private List<String> done() throws IOException {
        List<String> done = new ArrayList<>();
        for (Path output : outputs.subList(0, workers)) {
            done.addAll(Files.readAllLines(output));
        }
        return done;
    }

    private void awaitDone(int count) {
        await().atMost(120, TimeUnit.SECONDS)
                .untilAsserted(() -> assertThat(done()).hasSizeGreaterThanOrEqualTo(count));
    }
}
