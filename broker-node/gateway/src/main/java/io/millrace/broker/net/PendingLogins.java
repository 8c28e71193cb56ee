package io.millrace.broker.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The connections to a secured broker whose clients have not logged in yet, at all ports together. Each is closed after
 * ten seconds. If too many wait, the oldest one is closed, so clients that log in at once are always served. Thread safe.
 */
public final class PendingLogins {
    /** How long a connection may stay without a login. */
    private static final Duration TIME = Duration.ofSeconds(10);

    private final int most;
    private final BooleanSupplier isRequired;

    /** The oldest first. */
    @GuardedBy("this")
    private final Map<ConnectionEnds, Waiting> waiting = new LinkedHashMap<>();

    @GuardedBy("this")
    private long closed;

    private record Waiting(Channel connection, Future<?> timeout) {}

    /**
     * @param most the maximum number of connections that wait
     * @param isRequired whether clients must log in
     */
    public PendingLogins(int most, BooleanSupplier isRequired) {
        this.most = most;
        this.isRequired = isRequired;
    }

    /** Adds an accepted connection, if its client must log in. The connection is registered with its event loop. */
    public void add(Channel connection) {
        if (!isRequired.getAsBoolean()) {
            return;
        }
        ConnectionEnds ends = ConnectionEnds.of(connection);
        Waiting added = new Waiting(
                connection,
                connection.eventLoop().schedule(() -> close(remove(ends)), TIME.toMillis(), TimeUnit.MILLISECONDS));
        Waiting oldest = null;
        synchronized (this) {
            waiting.put(ends, added);
            if (waiting.size() > most) {
                oldest = remove(waiting.keySet().iterator().next());
            }
        }
        close(oldest);
        connection.closeFuture().addListener(done -> remove(ends));
    }

    private synchronized @Nullable Waiting remove(ConnectionEnds ends) {
        Waiting removed = waiting.remove(ends);
        if (removed != null) {
            removed.timeout().cancel(false);
        }
        return removed;
    }

    private void close(@Nullable Waiting overdue) {
        if (overdue != null) {
            synchronized (this) {
                closed++;
            }
            ClientSocket.refused(overdue.connection(), "the login timed out");
            ConnectionLimit.closeAtOnce(overdue.connection());
        }
    }

    /** Removes a connection whose client has logged in. */
    public void loggedIn(SocketAddress local, SocketAddress remote) {
        var _ = remove(new ConnectionEnds(local, remote));
    }

    /** Returns whether the client of a connection still has to log in. */
    public synchronized boolean contains(Channel connection) {
        return waiting.containsKey(ConnectionEnds.of(connection));
    }

    public synchronized int count() {
        return waiting.size();
    }

    /** Returns how many connections were closed because their clients had not logged in. */
    public synchronized long closed() {
        return closed;
    }
}
