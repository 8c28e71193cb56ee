package io.millrace.cli.local;

import io.millrace.cli.output.Style;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The broker processes of a cluster on this machine: started together, with one common output, and stopped together.
 * One thread calls {@link #run}; any thread may call {@link #stop}.
 */
public final class LocalCluster {
    /** The number of ports that are reserved for each broker, which uses seven of them. */
    public static final int PORTS_PER_BROKER = 10;

    private static final long LOOK_MILLIS = 200;
    private static final long STOP_MILLIS = 30_000;

    private final List<LocalBroker> brokers = new ArrayList<>();
    private final OptionalListeners listeners;
    private final PrintStream out;
    private final Style style;
    private final CountDownLatch stopping = new CountDownLatch(1);

    /**
     * @param launcher the command that starts a broker, without the broker's options
     * @param directory contains a subdirectory for each broker
     * @param firstPort of broker 1; those of the other brokers follow
     */
    public LocalCluster(
            List<String> launcher,
            Path directory,
            int nodes,
            int firstPort,
            OptionalListeners listeners,
            PrintStream out,
            Style style) {
        this.listeners = listeners;
        this.out = out;
        this.style = style;
        List<Integer> ports = new ArrayList<>();
        for (int i = 0; i < nodes; i++) {
            ports.add(firstPort + i * PORTS_PER_BROKER);
        }
        String seeds = ports.stream()
                .map(port -> "127.0.0.1:" + LocalBroker.clusterPort(port))
                .collect(Collectors.joining(","));
        for (int i = 0; i < nodes; i++) {
            int id = i + 1;
            brokers.add(new LocalBroker(
                    id,
                    launcher,
                    directory.resolve("broker-" + id),
                    ports.get(i),
                    seeds,
                    listeners,
                    line -> say(style.faint(id + " |") + " " + line)));
        }
    }

    /** Returns a port that such a cluster needs and that is in use, if there is one. */
    public static OptionalInt occupiedPort(int nodes, int firstPort, OptionalListeners listeners) {
        return IntStream.range(0, nodes)
                .map(node -> firstPort + node * PORTS_PER_BROKER)
                .flatMap(first -> LocalBroker.ports(first, listeners))
                .filter(port -> !isFree(port))
                .findFirst();
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException e) {
            return false;
        }
    }

    private void say(String line) {
        synchronized (out) {
            out.println(line);
            out.flush();
        }
    }

    /** Returns the addresses for clients, separated by commas. */
    public String bootstrap() {
        return brokers.stream().map(LocalBroker::address).collect(Collectors.joining(","));
    }

    /** Runs until {@link #stop}, or until the last broker has ended by itself; returns false in the latter case. */
    public boolean run() throws IOException, InterruptedException {
        say("Starting the cluster. Press Ctrl-C to stop it.");
        for (LocalBroker broker : brokers) {
            broker.start();
        }
        boolean isAnnounced = false;
        while (!stopping.await(LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
            if (brokers.stream().noneMatch(LocalBroker::isAlive)) {
                return false;
            }
            if (!isAnnounced && brokers.stream().allMatch(LocalBroker::isReady)) {
                isAnnounced = true;
                say(style.good("Cluster of " + brokers.size() + " brokers is ready:") + " export MILLRACE_BOOTSTRAP="
                        + bootstrap());
                if (listeners.schemaRegistry()) {
                    say("For serializers: schema.registry.url="
                            + brokers.stream()
                                    .map(LocalBroker::schemaRegistryUrl)
                                    .collect(Collectors.joining(",")));
                }
                if (listeners.kafka()) {
                    say("For Kafka clients: bootstrap.servers="
                            + brokers.stream().map(LocalBroker::kafkaAddress).collect(Collectors.joining(",")));
                }
            }
        }
        long millis = STOP_MILLIS;
        for (LocalBroker broker : brokers) {
            broker.awaitEnd(millis);
        }
        return true;
    }

    /** Requests all brokers to stop; {@link #run} returns when they have stopped. */
    public void stop() {
        brokers.forEach(LocalBroker::stop);
        stopping.countDown();
    }
}
