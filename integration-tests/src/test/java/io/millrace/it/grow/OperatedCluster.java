package io.millrace.it.grow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.TlsConfig;
import io.millrace.client.admin.ClusterDescription;
import io.millrace.error.ErrorCode;
import io.millrace.it.check.HistoryChecker;
import io.millrace.it.cluster.CliTool;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Workload;
import io.millrace.it.manual.ManualPage;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/** Secured broker processes, and the command line of their administrator. Used by one thread. */
final class OperatedCluster implements AutoCloseable {
    static final Duration LONG = Duration.ofMinutes(10);

    final ForkedCluster brokers;
    private final Path directory;
    private final Path certificates;
    private final Path tokenFile;
    private final CliTool cli;

    /** Starts no broker. */
    OperatedCluster(Path directory, int capacity) throws IOException {
        this.directory = directory;
        this.certificates = directory.resolve("certs");
        this.tokenFile = Files.writeString(directory.resolve("ann.token"), "none");
        this.cli = CliTool.in(directory, "");
        String hosts = IntStream.rangeClosed(1, capacity)
                .mapToObj(id -> id + "=localhost")
                .collect(Collectors.joining(","));
        assertThat(cli.run("cert", "create", "--brokers", hosts, "--out", certificates.toString())
                        .exitCode())
                .isZero();
        for (int id = 1; id <= capacity; id++) {
            installCertificate(id);
        }
        brokers = ForkedCluster.in(directory)
                .brokers(0)
                .capacity(capacity)
                .onLoopback()
                .login(this::login)
                .start();
        brokers.configure("security=on", "storage.shards=1", "amqp.port=-1");
        brokers.useHeap("256m");
    }

    void installCertificate(int id) throws IOException {
        Path tls = Files.createDirectories(directory.resolve("broker-" + id + "/data/tls"));
        for (String name : List.of("ca.pem", "broker.key", "broker.pem")) {
            Files.copy(certificates.resolve(id + "/" + name), tls.resolve(name), StandardCopyOption.COPY_ATTRIBUTES);
        }
    }

    private ClientConfig.Builder tls(ClientConfig.Builder client) {
        return client.tls(TlsConfig.of(certificates.resolve("ca.pem")));
    }

    private ClientConfig.Builder login(ClientConfig.Builder client) {
        return tls(client).token(() -> contentOf(tokenFile.toFile()));
    }

    MillraceClient connect() {
        return Millrace.connect(
                login(ClientConfig.builder().bootstrap(brokers.bootstrap())).build());
    }

    /** Creates the user of all clients, with the token that broker 1 writes for its first administrator. */
    void createUser() {
        Awaitility.await("a user")
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                // A broker that starts writes a new admin.token.
                .ignoreExceptionsMatching(
                        Failures.retriableOr(ErrorCode.UNAUTHENTICATED).or(NoSuchFileException.class::isInstance))
                .untilAsserted(() -> {
                    Properties first = new Properties();
                    try (Reader file = Files.newBufferedReader(brokers.data(1).resolve("admin.token"))) {
                        first.load(file);
                    }
                    try (MillraceClient client =
                            Millrace.connect(tls(ClientConfig.builder().bootstrap(brokers.bootstrap(1)))
                                    .token(first.getProperty("token"))
                                    .forward(true)
                                    .build())) {
                        if (client.access().users().isEmpty()) {
                            var _ = client.access().createUser("ann", null, List.of(), true);
                        }
                        Files.writeString(
                                tokenFile,
                                client.access()
                                        .createToken("ann", "test", Duration.ofDays(1))
                                        .token());
                    }
                });
    }

    CliTool.Run attempt(String input, String command) {
        List<String> words = new ArrayList<>(List.of(command.split(" ", -1)));
        words.addAll(List.of(
                "--bootstrap",
                brokers.bootstrap(),
                "--ca",
                certificates.resolve("ca.pem").toString(),
                "--token-file",
                tokenFile.toString()));
        System.out.println("$ millrace " + command);
        CliTool.Run run = cli.runWith(input, words.toArray(String[]::new));
        System.out.print(run.out() + run.err());
        return run;
    }

    /** Runs a command that must succeed, and returns its output. */
    List<String> run(String command) {
        CliTool.Run run = attempt("", command);
        assertThat(run.exitCode()).as("%s%n%s%s", command, run.out(), run.err()).isZero();
        return run.lines();
    }

    /** Runs a block of commands of the page "Grow and shrink a cluster". The first after the heading has the number 1. */
    void follow(String heading, int block) {
        String commands = ManualPage.of("operate/scaling.md").block(heading, block);
        for (String line : commands.strip().lines().map(String::strip).toList()) {
            run(line.substring("millrace ".length()));
        }
    }

    /** Waits until the cluster has no problem and no move, and its data shards are as given. */
    void awaitShards(int count, int replicas) {
        Awaitility.await(count + " shards with " + replicas + " replicas")
                .atMost(LONG)
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptionsInstanceOf(MillraceException.class)
                .untilAsserted(() -> {
                    ClusterDescription cluster = brokers.admin().describeCluster();
                    assertThat(cluster.problems()).isEmpty();
                    assertThat(cluster.moves()).isEmpty();
                    assertThat(cluster.shards())
                            .hasSize(count + 1)
                            .allMatch(shard -> shard.replicas().size() == replicas);
                });
    }

    /** Starts producers, a reader and a group on the existing topic "load". */
    Workload startLoad(int partitions, int rate, int valueBytes) {
        Workload load = new Workload(
                brokers.bootstrap(),
                "load",
                new Workload.Size(1, 1, partitions, partitions, rate, valueBytes),
                this::login);
        load.start();
        return load;
    }

    /** Ends the load, and checks its history and the replicas. */
    void verify(Workload load) {
        load.awaitProgress(LONG);
        load.finish();
        assertThat(HistoryChecker.violations(load.history())).isEmpty();
        run("verify --deep");
    }

    @Override
    public void close() {
        brokers.close();
    }
}
