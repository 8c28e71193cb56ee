package io.millrace.it.deploy;

import io.millrace.client.ClientConfig;
import io.millrace.client.TlsConfig;
import io.millrace.it.check.History;
import io.millrace.it.check.HistoryChecker;
import io.millrace.it.load.Workload;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.List;

/**
 * Runs a {@link Workload} in a pod, for {@link Writes}. Its arguments are the namespace and a topic. It logs in if the
 * file {@code token} exists. It answers each line of its input with a line that starts with the same text.
 */
final class PodWorkload {
    static final int PARTITIONS = 6;
    static final String CLIENT_ID = "pod-workload";
    static final String FINISH = "finish";

    private PodWorkload() {}

    @SuppressWarnings("CatchAndPrintStackTrace")
    public static void main(String[] args) {
        // The manual recommends these options, because a restarted pod has a new address.
        System.setProperty("sun.net.inetaddr.ttl", "3");
        System.setProperty("networkaddress.cache.ttl", "0");
        Security.setProperty("networkaddress.cache.negative.ttl", "1");
        int exitCode = 1;
        try {
            run(args[0], args[1]);
            exitCode = 0;
        } catch (IOException | RuntimeException | Error e) {
            e.printStackTrace();
        }
        System.exit(exitCode);
    }

    private static void run(String namespace, String topic) throws IOException {
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        RunningBrokers brokers = new RunningBrokers();
        brokers.start(namespace);
        Workload.Size size = new Workload.Size(1, 1, PARTITIONS, 2 * PARTITIONS, 20, 200);
        try (Workload load = new Workload("millrace." + namespace + ".svc:7070", topic, size, PodWorkload::configure)) {
            load.start();
            for (String request = requests.readLine();
                    request != null && !request.equals(FINISH);
                    request = requests.readLine()) {
                load.awaitProgress(Duration.ofMinutes(2));
                System.out.println(request + " " + load.gaps().longestMillis() + " " + brokers.takeFewest());
                load.gaps().begin();
            }
            load.finish();
            History history = load.history();
            List<String> violations = HistoryChecker.violations(history);
            if (!violations.isEmpty()
                    || history.acknowledged() != history.sends().size()) {
                throw new AssertionError(violations + "; " + history.summary());
            }
            System.out.println(FINISH + " " + history.acknowledged());
        }
    }

    private static ClientConfig.Builder configure(ClientConfig.Builder client) {
        Path token = Path.of("token");
        client.clientId(CLIENT_ID);
        return Files.exists(token) ? client.tokenFile(token).tls(TlsConfig.of(Path.of("certs/ca.pem"))) : client;
    }
}
