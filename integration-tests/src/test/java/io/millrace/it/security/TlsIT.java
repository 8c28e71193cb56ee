package io.millrace.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.TlsConfig;
import io.millrace.it.check.History;
import io.millrace.it.check.HistoryChecker;
import io.millrace.it.cluster.CliTool;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Workload;
import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import io.millrace.tls.Pem;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three secured brokers under load: their certificates are renewed, then the authority is replaced, and the earlier one
 * removed. After each change a new client connects, and a broker restarts in each cycle, so that connections are made
 * with all versions of the files. {@code -Dmillrace.minutes=10} repeats this for ten minutes; the default is one cycle.
 */
@Nightly
@Timeout(value = 90, unit = TimeUnit.MINUTES)
class TlsIT {
    private static final Duration LOAD = TestSize.duration(Duration.ZERO, Duration.ZERO);
    private static final Duration RECOVERY = Duration.ofSeconds(60);
    private static final List<Integer> BROKERS = List.of(1, 2, 3);

    @TempDir
    Path directory;

    private final AtomicReference<String> token = new AtomicReference<>("");
    private int changes;
    private int restarts;

    private Path certificates() {
        return directory.resolve("certs");
    }

    private Path data(int broker) {
        return directory.resolve("broker-" + broker + "/data");
    }

    private void cert(String... arguments) {
        CliTool.Run run = CliTool.in(directory, "").run(arguments);
        assertThat(run.exitCode()).as(run.err()).isZero();
    }

    private void copy(String... files) throws IOException {
        for (int broker : BROKERS) {
            Path folder = data(broker).resolve("tls");
            Files.createDirectories(folder);
            for (String file : files) {
                Path half = folder.resolve(file + ".new");
                Files.copy(certificates().resolve(broker + "/" + file), half, StandardCopyOption.COPY_ATTRIBUTES);
                Files.move(half, folder.resolve(file), StandardCopyOption.ATOMIC_MOVE);
            }
        }
    }

    /** Removes all authorities but the newest from the files that brokers and clients get. */
    private void removeEarlierAuthorities() throws IOException {
        Path file = certificates().resolve("ca.pem");
        String newest;
        try {
            newest = Pem.text(Pem.certificates(Files.readAllBytes(file)).get(0));
        } catch (java.security.GeneralSecurityException e) {
            throw new AssertionError(e);
        }
        Path next = certificates().resolve("ca.pem.new");
        Files.writeString(next, newest);
        for (int broker : BROKERS) {
            Files.copy(next, certificates().resolve(broker + "/ca.pem"), StandardCopyOption.REPLACE_EXISTING);
        }
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    }

    private ClientConfig.Builder secured(ClientConfig.Builder client) {
        return client.tls(TlsConfig.of(certificates().resolve("ca.pem")).withServerName("millrace"))
                .token(token::get);
    }

    /**
     * Creates the user of all clients, with the token that broker 1 has written for its first administrator. The other
     * brokers do not accept it.
     */
    private void createUser(ForkedCluster cluster) {
        Awaitility.await("a user")
                .atMost(Duration.ofMinutes(4))
                .pollInterval(Duration.ofMillis(500))
                .ignoreExceptionsMatching(e -> e instanceof MillraceException || e instanceof IOException)
                .until(() -> {
                    Properties first = new Properties();
                    try (Reader file = Files.newBufferedReader(data(1).resolve("admin.token"))) {
                        first.load(file);
                    }
                    try (MillraceClient client =
                            Millrace.connect(secured(ClientConfig.builder().bootstrap(cluster.bootstrap(1)))
                                    .token(first.getProperty("token"))
                                    .forward(true)
                                    .build())) {
                        if (client.access().users().isEmpty()) {
                            var _ = client.access().createUser("load", null, List.of(), true);
                        }
                        token.set(client.access()
                                .createToken("load", "test", Duration.ofDays(1))
                                .token());
                        return true;
                    }
                });
    }

    /** Copies files to all brokers, waits until these use them, and connects a new client to each broker. */
    private void change(ForkedCluster cluster, String... files) throws IOException {
        int[] before = new int[BROKERS.size()];
        for (int broker : BROKERS) {
            before[broker - 1] = changesSeen(cluster, broker);
        }
        copy(files);
        changes++;
        for (int broker : BROKERS) {
            Awaitility.await("change " + changes + " at broker " + broker)
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> changesSeen(cluster, broker) > before[broker - 1]);
            try (MillraceClient client =
                    Millrace.connect(secured(ClientConfig.builder().bootstrap(cluster.bootstrap(broker)))
                            .build())) {
                assertThat(client.access().whoAmI().name()).isEqualTo("load");
            }
        }
    }

    private static int changesSeen(ForkedCluster cluster, int broker) throws IOException {
        return Files.readString(cluster.log(broker)).split("Reloaded the certificate", -1).length - 1;
    }

    private void restart(ForkedCluster cluster, Workload load) {
        int broker = BROKERS.get(restarts++ % BROKERS.size());
        cluster.stop(broker);
        cluster.restart(broker);
        cluster.awaitHealthy();
        load.awaitProgress(RECOVERY);
    }

    private void cycle(ForkedCluster cluster, Workload load) throws IOException {
        String certs = certificates().toString();
        cert("cert", "renew", "--out", certs);
        change(cluster, "broker.key", "broker.pem");
        cert("cert", "renew", "--out", certs, "--authority");
        change(cluster, "ca.pem");
        change(cluster, "broker.key", "broker.pem");
        removeEarlierAuthorities();
        change(cluster, "ca.pem");
        restart(cluster, load);
    }

    @Test
    void clientsNoticeNeitherNewCertificatesNorNewAuthorities() throws IOException {
        cert(
                "cert",
                "create",
                "--brokers",
                "1=a,2=b,3=c",
                "--out",
                certificates().toString());
        copy("ca.pem", "broker.key", "broker.pem");
        Workload.Size size = new Workload.Size(1, 1, 3, 24, 100, 200);
        try (ForkedCluster cluster = ForkedCluster.in(directory)
                .brokers(BROKERS.size())
                .onLoopback()
                .settings("security=on")
                .login(this::secured)
                .start()) {
            createUser(cluster);
            cluster.awaitHealthy();
            cluster.createTopic(NewTopic.of("t", 3).replicatedBy(3));
            try (Workload load = new Workload(cluster.bootstrap(), "t", size, this::secured)) {
                load.start();
                load.awaitProgress(RECOVERY);
                long end = System.nanoTime() + LOAD.toNanos();
                do {
                    cycle(cluster, load);
                } while (System.nanoTime() < end);
                load.finish();
                History history = load.history();
                System.out.printf(
                        "tls: %d changes of certificates, %d restarts, longest gap %d ms; %s; %d lost, %d doubled%n",
                        changes,
                        restarts,
                        load.gaps().longestMillis(),
                        history.summary(),
                        HistoryChecker.lost(history).size(),
                        HistoryChecker.doubled(history).size());
                assertThat(HistoryChecker.violations(history)).isEmpty();
                assertThat(history.acknowledged()).isPositive();
                assertThat(history.sends()).allMatch(send -> send.fate() == History.Fate.ACKNOWLEDGED);
            }
        }
    }
}
