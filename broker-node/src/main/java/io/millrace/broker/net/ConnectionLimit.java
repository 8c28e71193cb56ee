package io.millrace.broker.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.socket.SocketChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How many connections a port keeps open, in all and from one address. Thread safe. */
public final class ConnectionLimit {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimit.class);
    private static final long WARN_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final String port;
    private final int most;
    private final int mostPerAddress;
    private final LongSupplier nanos;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Map<InetAddress, Integer> open = new HashMap<>();

    @GuardedBy("lock")
    private int all;

    @GuardedBy("lock")
    private long refused;

    @GuardedBy("lock")
    private long warnedNanos;

    /**
     * @param port for the log: such as "gRPC"
     * @param mostPerAddress 0: without a limit of its own
     */
    public ConnectionLimit(String port, int most, int mostPerAddress, LongSupplier nanos) {
        this.port = port;
        this.most = most;
        this.mostPerAddress = mostPerAddress;
        this.nanos = nanos;
        this.warnedNanos = nanos.getAsLong() - WARN_NANOS;
    }

    /** Counts an accepted connection until it ends. Closes it and returns false if it is one too many. */
    public boolean admit(SocketChannel connection) {
        InetSocketAddress client = connection.remoteAddress(); // null: it is closed already
        if (client == null || !open(client.getAddress())) {
            var unused = connection.close();
            return false;
        }
        connection.closeFuture().addListener(closed -> close(client.getAddress()));
        return true;
    }

    /** Counts a connection, which the caller {@link #close}s; false: it is one too many. */
    boolean open(InetAddress address) {
        synchronized (lock) {
            int ofAddress = open.getOrDefault(address, 0);
            if (all >= most || (mostPerAddress > 0 && ofAddress >= mostPerAddress)) {
                refused++;
                warn(address, all >= most ? "limits.connections" : "limits.connections-per-address");
                return false;
            }
            open.put(address, ofAddress + 1);
            all++;
            return true;
        }
    }

    void close(InetAddress address) {
        synchronized (lock) {
            all--;
            open.computeIfPresent(address, (key, count) -> count == 1 ? null : count - 1);
        }
    }

    @GuardedBy("lock")
    private void warn(InetAddress address, String setting) {
        long now = nanos.getAsLong();
        if (now - warnedNanos >= WARN_NANOS) {
            warnedNanos = now;
            LOG.warn(
                    "The {} port closed a new connection from {}: {} is reached ({} are open, {} were closed so far)",
                    port,
                    address.getHostAddress(),
                    setting,
                    all,
                    refused);
        }
    }

    public int open() {
        synchronized (lock) {
            return all;
        }
    }

    public long refused() {
        synchronized (lock) {
            return refused;
        }
    }
}
