package io.millrace.cli.local;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.common.InitMarker;
import io.millrace.common.Threads;
import io.millrace.text.Quote;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One broker of a local cluster: a process, and a thread that forwards its output. Thread safe. */
final class LocalBroker {
    private static final String HEAP = "512m";

    private final int id;
    private final Path directory;
    private final int port;
    private final List<String> command;
    private final Consumer<String> lines;

    @GuardedBy("this")
    private @Nullable Process process;

    @GuardedBy("this")
    private boolean isStopping;

    /**
     * @param launcher the command that starts a broker, without the broker's options
     * @param directory with the data, the ready file and the PID file
     * @param port the first of seven
     * @param lines receives each line of output, on one thread
     */
    LocalBroker(
            int id,
            List<String> launcher,
            Path directory,
            int port,
            String seeds,
            OptionalListeners listeners,
            Consumer<String> lines) {
        this.id = id;
        this.directory = directory;
        this.port = port;
        this.lines = lines;
        List<String> full = new ArrayList<>(launcher);
        full.addAll(List.of(
                "--data",
                directory.resolve("data").toString(),
                "--port",
                Integer.toString(port),
                "--http-port",
                Integer.toString(port + 1),
                "--ready-file",
                ready().toString()));
        for (String setting : List.of(
                "cluster.broker-id=" + id,
                "cluster.seeds=" + seeds,
                "cluster.form-delay=0s", // All brokers are seeds, so no other one can call.
                "cluster.port=" + clusterPort(port),
                "cluster.raft-port=" + (port + 3),
                "cluster.payload-port=" + (port + 4))) {
            full.addAll(List.of("--set", setting));
        }
        if (id > 1) {
            // The first broker has the usual port of RabbitMQ's clients, if that is free.
            full.addAll(List.of("--amqp-port", "-1"));
        }
        if (listeners.kafka()) {
            full.addAll(List.of("--kafka-port", Integer.toString(kafkaPort(port))));
        }
        if (listeners.schemaRegistry()) {
            full.addAll(List.of("--schema-registry-port", Integer.toString(schemaRegistryPort(port))));
        }
        this.command = List.copyOf(full);
    }

    /** Returns the ports that a broker opens, given its first one. */
    static IntStream ports(int first, OptionalListeners listeners) {
        return IntStream.rangeClosed(first, schemaRegistryPort(first))
                .filter(port -> listeners.kafka() || port != kafkaPort(first))
                .filter(port -> listeners.schemaRegistry() || port != schemaRegistryPort(first));
    }

    private static int kafkaPort(int port) {
        return port + 5;
    }

    private static int schemaRegistryPort(int port) {
        return port + 6;
    }

    /** Returns the port for other brokers: the third of the seven that start with {@code port}. */
    static int clusterPort(int port) {
        return port + 2;
    }

    private Path pidFile() {
        return directory.resolve("pid");
    }

    private Path ready() {
        return directory.resolve("ready");
    }

    void start() throws IOException {
        Files.createDirectories(directory);
        Files.deleteIfExists(ready());
        if (id == 1) {
            new InitMarker(directory.resolve("data")).createIfUnused();
        }
        ProcessBuilder builder = new ProcessBuilder(command);
        Map<String, String> environment = builder.environment();
        environment.put("MILLRACE_NO_BUILD", "1");
        environment.putIfAbsent("MILLRACE_HEAP", HEAP);
        // The full logs of several brokers would bury the lines that the user needs.
        environment.putIfAbsent("MILLRACE_LOG_LEVEL", "WARN");
        builder.redirectErrorStream(true);
        builder.redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")));
        Process started;
        synchronized (this) {
            if (isStopping) {
                throw new IOException("the cluster is shutting down");
            }
            started = builder.start();
            process = started;
        }
        Files.writeString(pidFile(), started.pid() + "\n");
        Thread pump = Threads.daemon("broker-" + id + "-output", () -> pump(started));
        pump.start();
    }

    private void pump(Process from) {
        try (BufferedReader reader =
                new BufferedReader(new InputStreamReader(from.getInputStream(), StandardCharsets.UTF_8))) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                lines.accept(line);
            }
            lines.accept("exited with code " + from.waitFor());
            Files.deleteIfExists(pidFile());
            if (!isStopping()) {
                lines.accept("To restart it, run this in another terminal, and stop it there when you are done: "
                        + restartCommand());
            }
        } catch (IOException e) {
            lines.accept("cannot read the broker's output: " + e);
        } catch (UncheckedIOException e) {
            // The reader of our output has closed it.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized boolean isStopping() {
        return isStopping;
    }

    private String restartCommand() {
        return "MILLRACE_HEAP=" + System.getenv().getOrDefault("MILLRACE_HEAP", HEAP) + " "
                + command.stream().map(Quote::forShell).collect(Collectors.joining(" "));
    }

    int id() {
        return id;
    }

    String address() {
        return "127.0.0.1:" + port;
    }

    String kafkaAddress() {
        return "127.0.0.1:" + kafkaPort(port);
    }

    String schemaRegistryUrl() {
        return "http://127.0.0.1:" + schemaRegistryPort(port);
    }

    boolean isReady() {
        return Files.exists(ready());
    }

    synchronized boolean isAlive() {
        return process != null && process.isAlive();
    }

    /** Requests the broker to stop, and prevents another start. */
    void stop() {
        synchronized (this) {
            isStopping = true;
            if (process != null) {
                // Process.destroy would also close the output, which is still being read.
                process.toHandle().destroy();
            }
        }
    }

    /** Waits until the process has ended, and kills it after the timeout. */
    void awaitEnd(long timeoutMillis) throws InterruptedException {
        Process running;
        synchronized (this) {
            running = process;
        }
        if (running != null && !running.waitFor(timeoutMillis, TimeUnit.MILLISECONDS)) {
            running.destroyForcibly();
            running.waitFor();
        }
    }
}
