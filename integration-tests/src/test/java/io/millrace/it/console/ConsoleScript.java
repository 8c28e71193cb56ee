package io.millrace.it.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.cluster.Network;
import io.millrace.testing.Checkout;
import io.millrace.testing.Prerequisites;
import java.io.BufferedReader;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A script of {@code clients/console}, which uses the console in a browser. Its screenshots stay in {@code target/console}. */
public final class ConsoleScript {
    /** The broker setting that opens the console on the addresses of a test network. */
    public static final String ANY_HOST = "http.console-hosts=*";

    private static final Path CLIENTS = Checkout.root().resolve("integration-tests/clients");
    private static final Path SCREENSHOTS = Path.of("target/console").toAbsolutePath();

    private final ProcessBuilder script;

    public ConsoleScript(String name, String url, String... options) {
        Prerequisites.require(
                Files.isExecutable(Path.of("/usr/bin/chromium"))
                        && Stream.of("console", "kafka", "amqp")
                                .allMatch(folder -> Files.isDirectory(CLIENTS.resolve(folder + "/node_modules"))),
                "Chromium or npm packages are missing: run .ci/install");
        List<String> command = new ArrayList<>(List.of("node", name, url, SCREENSHOTS.toString()));
        command.addAll(List.of(options));
        script = new ProcessBuilder(command)
                .directory(CLIENTS.resolve("console").toFile())
                .redirectErrorStream(true);
    }

    /** Returns a script for the console of broker 1. */
    public static ConsoleScript of(ForkedCluster cluster, String name, String... options) {
        return new ConsoleScript(name, consoleUrl(cluster), options).in(cluster.network());
    }

    private static String consoleUrl(ForkedCluster cluster) {
        try (MillraceClient client = Millrace.connect(ClientConfig.builder()
                .bootstrap(cluster.bootstrap(1))
                .forward(true)
                .build())) {
            return client.admin().describeBroker(1).listeners().stream()
                    .filter(listener -> listener.name().equals("http"))
                    .map(listener -> "http://" + cluster.network().host(1) + ":" + listener.port())
                    .findAny()
                    .orElseThrow();
        }
    }

    /**
     * Selects the network namespace of broker 1. A browser drops its requests when a network interface is added or
     * removed, as other tests do in the default namespace.
     */
    ConsoleScript in(Network network) {
        script.command().addAll(0, network.wrapper(1));
        return this;
    }

    /** Gives the script the CA and the administrator's token of a secured broker. */
    ConsoleScript asAdministratorOf(ForkedBroker broker) {
        script.environment()
                .put("NODE_EXTRA_CA_CERTS", broker.data().resolve("tls/ca.pem").toString());
        script.environment()
                .put("ADMIN_TOKEN_FILE", broker.data().resolve("admin.token").toString());
        return this;
    }

    /** Runs the script, which must succeed, and returns its output. */
    public String run() throws Exception {
        return run(line -> false);
    }

    /** @param requests handles a printed line, and returns whether the script waits for a response */
    String run(Predicate<String> requests) throws Exception {
        Process browser = script.start();
        var _ = browser.onExit()
                .completeOnTimeout(browser, 10, TimeUnit.MINUTES)
                .thenAccept(ConsoleScript::destroy);
        StringBuilder printed = new StringBuilder();
        try (BufferedReader lines = browser.inputReader(UTF_8);
                Writer responses = browser.outputWriter(UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                System.out.println(line);
                printed.append(line).append('\n');
                if (requests.test(line)) {
                    responses.write("done\n");
                    responses.flush();
                }
            }
            assertThat(browser.waitFor()).as(printed.toString()).isZero();
            return printed.toString();
        } finally {
            destroy(browser);
        }
    }

    /** Uses the handle, which leaves the output of the process readable. */
    private static void destroy(Process browser) {
        browser.descendants().forEach(ProcessHandle::destroyForcibly);
        browser.toHandle().destroyForcibly();
    }
}
