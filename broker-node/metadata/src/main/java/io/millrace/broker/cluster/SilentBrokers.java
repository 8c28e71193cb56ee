package io.millrace.broker.cluster;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The brokers that send nothing any more, because they hang or the network drops their packets. The listeners close
 * their connections to such a broker, so that calls fail and are retried at the next leader. Thread safe.
 *
 * <p>The listeners are notified when the silence is detected, and again after each change of a leader. A call that is
 * retried before the election connects to the silent broker again, and would wait for its handshake without end.
 */
public final class SilentBrokers {
    private static final Logger LOG = LoggerFactory.getLogger(SilentBrokers.class);

    private final Set<Integer> silent = ConcurrentHashMap.newKeySet();
    private final List<IntConsumer> listeners = new CopyOnWriteArrayList<>();
    private final Executor executor;

    /** @param executor notifies the listeners after a change of a leader, which is reported under a lock */
    public SilentBrokers(Executor executor) {
        this.executor = executor;
    }

    /** Adds a listener for the id of a silent broker. It must not block. */
    public void listen(IntConsumer listener) {
        listeners.add(listener);
    }

    public boolean isSilent(int broker) {
        return silent.contains(broker);
    }

    /** Records that a broker has become silent. */
    public void silent(int broker) {
        silent.add(broker);
        notifyListeners(broker);
    }

    /** Records that a broker responds again. */
    public void connected(int broker) {
        silent.remove(broker);
    }

    /** Records that the leader of a shard has changed. Does not block or throw. */
    public void leaderChanged() {
        try {
            if (!silent.isEmpty()) {
                executor.execute(() -> silent.forEach(this::notifyListeners));
            }
        } catch (RejectedExecutionException e) {
            LOG.debug("Closing all connections because the broker is stopping", e);
        }
    }

    private void notifyListeners(int broker) {
        listeners.forEach(listener -> listener.accept(broker));
    }
}
