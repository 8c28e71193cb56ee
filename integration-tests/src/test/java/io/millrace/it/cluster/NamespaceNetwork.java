package io.millrace.it.cluster;

import io.millrace.testing.Prerequisites;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/**
 * A network namespace for each broker, joined by a bridge that this process is on, too. A cut from one to another is a wrong hardware address for the other in the first one's table of
 * neighbours: its packets leave and reach nobody, as behind a broken switch. Removed by {@link #close}, and where that is not called, when this process ends.
 */
final class NamespaceNetwork implements Network {
    private static final String UNUSED_ADDRESS = "02:00:00:00:00:01";

    /** Names carry the process that they belong to. */
    private static final String PREFIX = "mr";

    private static final Pattern NAME = Pattern.compile(" (" + PREFIX + "([0-9a-f]+)x[0-9]+):");
    private static final AtomicInteger COUNT = new AtomicInteger();
    private static final int SUBNETS = 250;
    private static final int SPARE_OFFSET = 100;
    private static final String DELAY_DEVICE = "delay0";

    private final String name;
    private final int subnet;
    private final int brokers;
    private final Thread cleaner = new Thread(this::remove, "network-cleaner");
    private final Map<Integer, Process> relays = new ConcurrentHashMap<>();
    private boolean removed;

    NamespaceNetwork(int brokers) {
        this.brokers = brokers;
        removeThoseOfTheDead();
        this.name = PREFIX + Long.toHexString(ProcessHandle.current().pid()) + "x" + COUNT.incrementAndGet();
        Runtime.getRuntime().addShutdownHook(cleaner);
        try {
            this.subnet = bridge();
            build();
        } catch (RuntimeException e) {
            remove();
            throw e;
        }
    }

    /** A test process that was killed leaves its network behind. */
    private static void removeThoseOfTheDead() {
        List<String> dead = Commands.attempt("ip", "-o", "link", "show", "type", "bridge")
                .output()
                .lines()
                .map(NAME::matcher)
                .filter(line -> line.find()
                        && ProcessHandle.of(Long.parseLong(line.group(2), 16)).isEmpty())
                .map(line -> line.group(1))
                .toList();
        for (String each : dead) {
            Commands.attempt("ip", "netns", "list")
                    .output()
                    .lines()
                    .map(line -> line.split(" ", 2)[0])
                    .filter(namespace -> namespace.startsWith(each + "-"))
                    .forEach(namespace -> Commands.attempt("ip", "netns", "del", namespace));
            Commands.attempt("ip", "link", "del", each);
        }
    }

    /** Makes the bridge, in a subnet that nobody else has: other test processes have theirs at the same time. */
    private int bridge() {
        Commands.run("ip", "link", "add", name, "type", "bridge");
        int first = Math.floorMod((int) ProcessHandle.current().pid() * 7 + COUNT.get(), SUBNETS);
        for (int i = 0; i < SUBNETS; i++) {
            int candidate = (first + i) % SUBNETS + 1;
            String address = "10.213." + candidate + ".254/24";
            if (holders(candidate) == 0) {
                Commands.run("ip", "addr", "add", address, "dev", name);
                if (holders(candidate) == 1) {
                    return candidate;
                }
                Commands.run("ip", "addr", "del", address, "dev", name);
            }
        }
        throw new IllegalStateException("no subnet of 10.213.0.0/16 is free");
    }

    private static long holders(int subnet) {
        return Commands.attempt("ip", "-o", "addr", "show", "to", "10.213." + subnet + ".0/24")
                .output()
                .lines()
                .count();
    }

    /** Whether this process may create network namespaces. In CI it must: tests would skip their faults otherwise. */
    static synchronized boolean isPossible() {
        String probe = "mrprobe" + ProcessHandle.current().pid() % 10_000;
        boolean possible = Commands.attempt("ip", "netns", "add", probe).code() == 0
                && Commands.attempt("ip", "link", "add", probe, "type", "bridge")
                                .code()
                        == 0;
        Commands.attempt("ip", "link", "del", probe);
        Commands.attempt("ip", "netns", "del", probe);
        if (!possible && Prerequisites.areRequired()) {
            throw Prerequisites.missing("Network namespaces need root and the ip command");
        }
        return possible;
    }

    private void build() {
        Commands.run("ip", "link", "set", name, "up");
        for (int id = 1; id <= brokers; id++) {
            Commands.run("ip", "netns", "add", namespace(id));
            Commands.run("ip", "link", "add", port(id), "type", "veth", "peer", "name", "eth0", "netns", namespace(id));
            Commands.run("ip", "link", "set", port(id), "master", name, "up");
            in(id, "ip", "link", "set", "lo", "up");
            in(id, "ip", "addr", "add", host(id) + "/24", "dev", "eth0");
            in(id, "ip", "addr", "add", spareHost(id) + "/24", "dev", "eth0");
            in(id, "ip", "link", "set", "eth0", "up");
        }
    }

    private String namespace(int id) {
        return name + "-" + id;
    }

    private String port(int id) {
        return name + "p" + id;
    }

    private void in(int id, String... command) {
        String[] whole = new String[command.length + 4];
        List.of("ip", "netns", "exec", namespace(id)).toArray(whole);
        System.arraycopy(command, 0, whole, 4, command.length);
        Commands.run(whole);
    }

    @Override
    public String host(int id) {
        return "10.213." + subnet + "." + id;
    }

    @Override
    public String spareHost(int id) {
        return host(SPARE_OFFSET + id);
    }

    @Override
    public List<String> wrapper(int id) {
        return List.of("ip", "netns", "exec", namespace(id));
    }

    @Override
    public boolean hasFaults() {
        return true;
    }

    @Override
    public void cut(int from, int to) {
        for (String host : List.of(spareHost(to), host(to))) {
            in(from, "ip", "neigh", "replace", host, "lladdr", UNUSED_ADDRESS, "dev", "eth0", "nud", "permanent");
        }
    }

    @Override
    public void heal(int from, int to) {
        Commands.attempt("ip", "netns", "exec", namespace(from), "ip", "neigh", "del", spareHost(to), "dev", "eth0");
        Commands.attempt("ip", "netns", "exec", namespace(from), "ip", "neigh", "del", host(to), "dev", "eth0");
    }

    /** Drops the replies, because a routing rule for the requests would give their sender an error. */
    @Override
    public void block(int id, int port) {
        in(id, "ip", "rule", "add", "ipproto", "tcp", "sport", Integer.toString(port), "blackhole");
    }

    @Override
    public void unblock(int id, int port) {
        in(id, "ip", "rule", "del", "ipproto", "tcp", "sport", Integer.toString(port), "blackhole");
    }

    @Override
    public void slow(int id, int kilobits) {
        in(
                id,
                "tc",
                "qdisc",
                "replace",
                "dev",
                "eth0",
                "root",
                "tbf",
                "rate",
                kilobits + "kbit",
                "burst",
                "32kb",
                "latency",
                "400ms");
    }

    @Override
    public void speed(int id) {
        Commands.attempt("ip", "netns", "exec", namespace(id), "tc", "qdisc", "del", "dev", "eth0", "root");
    }

    /** Routes the packets through a relay, because not every kernel has netem. */
    @Override
    public Runnable delay(int from, List<Integer> to, Duration delay) {
        endDelay(from);
        List<String> command = new ArrayList<>(wrapper(from));
        command.addAll(List.of(CPrograms.compiled("delay", "delay").toString(), DELAY_DEVICE, "" + delay.toMillis()));
        try {
            Process relay =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            relays.put(from, relay);
            String greeting = relay.inputReader().readLine();
            if (!"ready".equals(greeting)) {
                throw new IllegalStateException(command + " failed: " + greeting);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        in(from, "ip", "link", "set", DELAY_DEVICE, "txqueuelen", "10000", "up");
        for (int peer : to) {
            for (String host : List.of(spareHost(peer), host(peer))) {
                in(from, "ip", "route", "add", host, "dev", DELAY_DEVICE, "src", host(from));
            }
        }
        return () -> endDelay(from);
    }

    private void endDelay(int id) {
        Process relay = relays.remove(id);
        if (relay != null) {
            var _ = relay.destroyForcibly().onExit().join();
        }
    }

    @Override
    public void close() {
        remove();
        try {
            Runtime.getRuntime().removeShutdownHook(cleaner);
        } catch (IllegalStateException e) {
            // The process is ending: the hook runs already, and finds nothing left.
            assert removed;
        }
    }

    private synchronized void remove() {
        if (!removed) {
            removed = true;
            for (int id = 1; id <= brokers; id++) {
                endDelay(id);
                Commands.attempt("ip", "netns", "del", namespace(id));
            }
            Commands.attempt("ip", "link", "del", name);
        }
    }

    @Override
    public String toString() {
        return "network namespaces " + name + ", 10.213." + subnet + ".0/24";
    }
}
