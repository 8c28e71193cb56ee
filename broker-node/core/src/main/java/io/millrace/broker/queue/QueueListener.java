package io.millrace.broker.queue;

import io.millrace.broker.name.QualifiedName;
import java.util.UUID;

/**
 * Receives the events of the queues that this broker leads. The calls come on the queues' thread, so they must not
 * block.
 */
public interface QueueListener {
    /** Ignores all events. */
    QueueListener NONE = new QueueListener() {
        @Override
        public void died(QualifiedName queue) {}

        @Override
        public void joined(UUID queue) {}
    };

    /** Messages are dead or have expired, and are kept. Also called when this broker begins to lead a queue. */
    void died(QualifiedName queue);

    /** A worker has joined a queue. */
    void joined(UUID queue);
}
