package io.millrace.amqp.publish;

import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** The queues whose leader has no disk space for their next messages. Thread safe. */
final class FullQueues {
    private final Set<UUID> topics = ConcurrentHashMap.newKeySet();
    private volatile Runnable listener = () -> {};

    /** Sets the listener, which any thread calls when a queue is added. */
    void listen(Runnable onFull) {
        listener = onFull;
    }

    void refused(UUID topic) {
        if (topics.add(topic)) {
            listener.run();
        }
    }

    void stored(UUID topic) {
        topics.remove(topic);
    }

    boolean areAny() {
        return !topics.isEmpty();
    }
}
