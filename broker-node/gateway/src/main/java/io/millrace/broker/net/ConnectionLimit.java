package io.millrace.broker.net;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.AttributeKey;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Limits the connections of one port: in total, from one address, and by the process's budget. Thread safe. */
public final class ConnectionLimit {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimit.class);
    private static final long WARN_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final String FILE_LIMIT = "the open file limit (ulimit -n)";
    private static final AttributeKey<Boolean> PROBE_ONLY = AttributeKey.valueOf(ConnectionLimit.class, "probeOnly");

    private final String port;
    private final int maximum;
    private final int maxPerAddress;
    private final Refusals refusals;
    private final LongSupplier nanos;

    private volatile BooleanSupplier isAccepting = () -> true;

    /** Its lock guards the other fields. */
    private final ConnectionBudget budget;

    /** The oldest first. */
    private final Set<Channel> connections = new LinkedHashSet<>();

    /** The connections that were accepted beyond the budget, the oldest first. */
    private final Map<Channel, InetAddress> probes = new LinkedHashMap<>();

    private final Map<InetAddress, Integer> byAddress = new HashMap<>();
    private boolean acceptsProbes;
    private long refused;
    private long warnedNanos;

    /**
     * @param port for the log, such as "gRPC"
     * @param maxPerAddress 0: no separate limit
     */
    public ConnectionLimit(
            String port,
            int maximum,
            int maxPerAddress,
            ConnectionBudget budget,
            Refusals refusals,
            LongSupplier nanos) {
        this.port = port;
        this.maximum = maximum;
        this.maxPerAddress = maxPerAddress;
        this.budget = budget;
        this.refusals = refusals;
        this.nanos = nanos;
        this.warnedNanos = nanos.getAsLong() - WARN_NANOS;
        budget.add(this);
    }

    /**
     * Lets this port accept a few connections beyond the budget, because a supervisor restarts a broker that refuses its
     * health probes. Each new one closes the oldest of the busiest address if necessary, so clients that stall or reconnect
     * all the time cannot keep a probe out.
     */
    public void acceptProbes() {
        synchronized (budget) {
            acceptsProbes = true;
        }
    }

    /**
     * Closes new connections while this condition or an earlier one does not hold, so that their clients retry or use
     * another broker. Call it before the port opens.
     */
    public ConnectionLimit acceptingWhile(BooleanSupplier condition) {
        BooleanSupplier earlier = isAccepting;
        isAccepting = () -> earlier.getAsBoolean() && condition.getAsBoolean();
        return this;
    }

    /** Returns whether a connection was accepted beyond the budget. It may serve one health probe and nothing else. */
    public static boolean isProbeOnly(Channel connection) {
        return connection.hasAttr(PROBE_ONLY);
    }

    /** Counts a connection until it is closed; false: it must be closed at once. */
    boolean add(Channel connection, InetAddress address) {
        if (!isAccepting.getAsBoolean()) {
            return false;
        }
        synchronized (budget) {
            String exceeded = exceeded(address);
            if (exceeded == null) {
                connections.add(connection);
            } else if (acceptsProbes && exceeded.equals(FILE_LIMIT)) {
                connection.attr(PROBE_ONLY).set(true);
                probes.put(connection, address);
                closeOldestProbes();
            } else {
                recordRefusal(address, exceeded);
                return false;
            }
            byAddress.merge(address, 1, Integer::sum);
        }
        connection.closeFuture().addListener(closed -> remove(connection, address));
        return true;
    }

    private @Nullable String exceeded(InetAddress address) {
        if (connections.size() >= maximum) {
            return "limits.connections";
        }
        if (maxPerAddress > 0 && byAddress.getOrDefault(address, 0) >= maxPerAddress) {
            return "limits.connections-per-address";
        }
        return budget.hasRoom(this) ? null : FILE_LIMIT;
    }

    private void remove(Channel connection, InetAddress address) {
        synchronized (budget) {
            connections.remove(connection);
            probes.remove(connection);
            byAddress.computeIfPresent(address, (key, count) -> count == 1 ? null : count - 1);
        }
    }

    /** Closes the probe connections that exceed their limit, each time the oldest of the address that has the most. */
    void closeOldestProbes() {
        synchronized (budget) {
            while (probes.size() > budget.probeLimit()) {
                Multiset<InetAddress> counts = HashMultiset.create(probes.values());
                int most = counts.entrySet().stream()
                        .mapToInt(Multiset.Entry::getCount)
                        .max()
                        .orElseThrow();
                Channel oldest = probes.keySet().stream()
                        .filter(each -> counts.count(probes.get(each)) == most && each.isRegistered())
                        .findFirst()
                        .orElse(null);
                if (oldest == null) {
                    return; // The next connection or check closes those that have no event loop yet.
                }
                recordProbeOnlyRefusal(Objects.requireNonNull(probes.remove(oldest)));
                closeAtOnce(oldest);
            }
        }
    }

    /** Records that a connection beyond the budget is closed because it has not sent a probe. */
    public void recordProbeOnlyRefusal(InetAddress address) {
        synchronized (budget) {
            recordRefusal(address, FILE_LIMIT);
        }
    }

    private void recordRefusal(InetAddress address, String exceeded) {
        refused++;
        warn(address, exceeded);
        refusals.add(
                new Refusals.Client(port, address.getHostAddress(), "", ""),
                "too many connections: " + exceeded + " was reached",
                false);
    }

    void closeNewest(long count) {
        List<Channel> all;
        synchronized (budget) {
            all = List.copyOf(connections);
        }
        all.stream()
                .skip(Math.max(0, all.size() - count))
                .filter(Channel::isRegistered)
                .forEach(ConnectionLimit::closeAtOnce);
    }

    /** Bypasses the handlers: that of gRPC would wait for open calls, which the client need never end. */
    static void closeAtOnce(Channel connection) {
        ChannelHandlerContext first = connection.pipeline().firstContext();
        var _ = first == null ? connection.close() : first.close();
    }

    private void warn(InetAddress address, String limit) {
        long now = nanos.getAsLong();
        if (now - warnedNanos >= WARN_NANOS) {
            warnedNanos = now;
            LOG.warn(
                    "The {} port rejected a connection from {} because {} was reached ({} open, {} rejected so far)",
                    port,
                    address.getHostAddress(),
                    limit,
                    connections.size(),
                    refused);
        }
    }

    public int open() {
        synchronized (budget) {
            return connections.size();
        }
    }

    int probes() {
        synchronized (budget) {
            return probes.size();
        }
    }

    public long refused() {
        synchronized (budget) {
            return refused;
        }
    }
}
