package io.millrace.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of Apache Kafka on loopback, from jars that are downloaded on first use. Brokers count from
 * 1. A single broker is also the controller. Several have a separate one, so that all of them can be stopped. Used by one
 * thread at a time.
 */
public final class ApacheKafka implements AutoCloseable {
    /** The options of a JVM that starts quickly and needs little memory. */
    public static final List<String> SMALL_JVM = List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private static final String BROKER_PROJECT = "kafka-broker";
    private static final String HOST = "127.0.0.1";
    private static final Duration DEADLINE = Duration.ofMinutes(3);
    private static final Duration POLL = Duration.ofMillis(100);
    private static final String LOGIN_MODULE =
            "listener.name.sasl_ssl.%s.sasl.jaas.config=org.apache.kafka.common.security.%s required%s;";
    private static final String DEFAULTS = """
            controller.listener.names=CONTROLLER
            listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL
            auto.create.topics.enable=false
            offsets.topic.replication.factor=1
            offsets.topic.num.partitions=1
            transaction.state.log.replication.factor=1
            transaction.state.log.min.isr=1
            transaction.state.log.num.partitions=1
            group.initial.rebalance.delay.ms=0
            broker.heartbeat.interval.ms=500
            broker.session.timeout.ms=5000
            log.cleaner.backoff.ms=500
            log.cleaner.dedupe.buffer.size=8388608
            log.segment.delete.delay.ms=0
            """;

    private final Builder options;
    private final String clusterId = newClusterId();
    private final List<Integer> ports;
    private final List<Integer> securedPorts;
    private final int controller;
    private final Map<Integer, Process> processes = new HashMap<>();

    /** How a cluster is to be started. */
    public static final class Builder {
        private final Path directory;
        private final List<String> settings = new ArrayList<>();
        private int brokers = 1;
        private List<String> jvm = SMALL_JVM;
        private @Nullable Path keyStore;

        private Builder(Path directory) {
            this.directory = directory.toAbsolutePath();
        }

        public Builder brokers(int count) {
            brokers = count;
            return this;
        }

        /** Adds settings of every node, each as key=value. */
        public Builder with(String... more) {
            settings.addAll(List.of(more));
            return this;
        }

        /** Replaces {@link #SMALL_JVM}. */
        public Builder jvm(List<String> jvmOptions) {
            jvm = jvmOptions;
            return this;
        }

        /**
         * Adds a listener with SASL_SSL, at {@link #securedBootstrap}. PLAIN has one user. Create those of SCRAM-SHA-512
         * with Kafka's admin client.
         *
         * @param pem a file with the broker's private key and certificate
         */
        public Builder secured(Path pem, String plainUser, String password) {
            keyStore = pem;
            return with(
                    "ssl.keystore.type=PEM",
                    "ssl.keystore.location=" + pem,
                    "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512",
                    plainLogin(plainUser, password),
                    LOGIN_MODULE.formatted("scram-sha-512", "scram.ScramLoginModule", ""));
        }

        /** Returns when every broker accepts connections. */
        public ApacheKafka start() {
            ApacheKafka kafka = new ApacheKafka(this);
            try {
                kafka.startAll();
                return kafka;
            } catch (RuntimeException e) {
                kafka.close();
                throw e;
            }
        }
    }

    private ApacheKafka(Builder options) {
        this.options = options;
        // The first port is the controller's.
        this.ports = FreePorts.take(options.brokers + 1);
        this.securedPorts = options.keyStore == null ? List.of() : FreePorts.take(options.brokers);
        this.controller = options.brokers == 1 ? 1 : 0;
    }

    public static Builder in(Path directory) {
        return new Builder(directory);
    }

    /** Returns the command that runs one of Kafka's tools, or a source file that uses them, in a small JVM. */
    public static List<String> command(String mainClass, String... arguments) {
        return command(SMALL_JVM, mainClass, arguments);
    }

    public static List<String> command(List<String> jvmOptions, String mainClass, String... arguments) {
        return java("kafka", jvmOptions, mainClass, arguments);
    }

    private static List<String> java(String project, List<String> jvmOptions, String mainClass, String... arguments) {
        Path lib = Checkout.librariesOf(project);
        List<String> command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
        command.addAll(jvmOptions);
        command.addAll(List.of("-cp", lib + "/*", mainClass));
        command.addAll(List.of(arguments));
        return command;
    }

    public String clusterId() {
        return clusterId;
    }

    /** Returns the addresses of all brokers, for clients without TLS and login. */
    public String bootstrap() {
        return addresses(ports.subList(1, ports.size()));
    }

    public String securedBootstrap() {
        return addresses(securedPorts);
    }

    public long pid(int broker) {
        return process(broker).pid();
    }

    /** kill -9, and waits until the process has ended. */
    public void kill(int broker) {
        awaitEnd(broker, process(broker).destroyForcibly());
    }

    /** A controlled shutdown. */
    public void stop(int broker) {
        process(broker).destroy();
        awaitEnd(broker, process(broker));
    }

    /** Starts a broker again on its data and ports, and waits until it accepts connections. */
    public void restart(int broker) {
        if (process(broker).isAlive()) {
            throw new IllegalStateException("Kafka's broker " + broker + " still runs");
        }
        launch(broker);
        awaitListener(broker);
    }

    /** Replaces the user of PLAIN, from the next start of each broker on. */
    public void setPlainPassword(String user, String password) {
        options.with(plainLogin(user, password));
        processes.keySet().forEach(this::writeSettings);
    }

    private static String plainLogin(String user, String password) {
        return LOGIN_MODULE.formatted("plain", "plain.PlainLoginModule", " user_" + user + "=\"" + password + "\"");
    }

    @Override
    public void close() {
        processes.values().forEach(process -> process.destroyForcibly().onExit().join());
    }

    private void startAll() {
        List<Integer> nodes =
                IntStream.rangeClosed(controller, options.brokers).boxed().toList();
        for (int node : nodes) {
            format(node);
            launch(node);
        }
        nodes.forEach(this::awaitListener);
    }

    private void writeSettings(int node) {
        try {
            Files.createDirectories(options.directory);
            Files.write(file(node, ".properties"), settings(node));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void format(int node) {
        writeSettings(node);
        String config = file(node, ".properties").toString();
        List<String> format =
                java(BROKER_PROJECT, SMALL_JVM, "kafka.tools.StorageTool", "format", "-t", clusterId, "-c", config);
        Process tool = run(node, format);
        awaitEnd(node, tool);
        if (tool.exitValue() != 0) {
            throw failure(node, "could not be formatted");
        }
    }

    private List<String> settings(int node) {
        List<String> roles = new ArrayList<>();
        List<String> listeners = new ArrayList<>();
        List<String> lines = new ArrayList<>(DEFAULTS.lines().toList());
        if (node > 0) {
            roles.add("broker");
            listeners.add("PLAINTEXT://" + HOST + ":" + ports.get(node));
            if (!securedPorts.isEmpty()) {
                listeners.add("SASL_SSL://" + HOST + ":" + securedPorts.get(node - 1));
            }
        }
        if (node == controller) {
            roles.add("controller");
            listeners.add("CONTROLLER://" + HOST + ":" + ports.get(0));
        }
        lines.add("node.id=" + node);
        lines.add("process.roles=" + String.join(",", roles));
        lines.add("listeners=" + String.join(",", listeners));
        lines.add("controller.quorum.voters=" + controller + "@" + HOST + ":" + ports.get(0));
        lines.add("log.dirs=" + file(node, ""));
        lines.addAll(options.settings);
        return lines;
    }

    private void launch(int node) {
        String config = file(node, ".properties").toString();
        run(node, java(BROKER_PROJECT, options.jvm, "kafka.Kafka", config));
    }

    private Process run(int node, List<String> command) {
        try {
            Process process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(
                            ProcessBuilder.Redirect.appendTo(file(node, ".out").toFile()))
                    .start();
            processes.put(node, process);
            return process;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void awaitListener(int node) {
        for (long polls = 0; !accepts(ports.get(node)); polls++) {
            if (endsWithin(process(node), POLL) || polls > DEADLINE.dividedBy(POLL)) {
                throw failure(node, "did not start");
            }
        }
    }

    private static boolean accepts(int port) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    private void awaitEnd(int node, Process process) {
        if (!endsWithin(process, DEADLINE)) {
            throw failure(node, "did not end within " + DEADLINE);
        }
    }

    private static boolean endsWithin(Process process, Duration time) {
        try {
            return process.waitFor(time.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private IllegalStateException failure(int node, String what) {
        try {
            return new IllegalStateException(
                    "Kafka's node " + node + " " + what + ". Its output:\n" + Files.readString(file(node, ".out")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Process process(int node) {
        return Objects.requireNonNull(processes.get(node));
    }

    private Path file(int node, String suffix) {
        return options.directory.resolve("node-" + node + suffix);
    }

    private static String addresses(List<Integer> ports) {
        return ports.stream().map(port -> HOST + ":" + port).collect(Collectors.joining(","));
    }

    /** Kafka's ids are 16 bytes in Base64. The last digit has only two significant bits. */
    private static String newClusterId() {
        return UUID.randomUUID().toString().replace("-", "").substring(0, 21) + "A";
    }
}
