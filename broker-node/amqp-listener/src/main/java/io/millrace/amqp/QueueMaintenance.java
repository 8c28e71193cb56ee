package io.millrace.amqp;

import io.millrace.amqp.publish.DeadLetterMoves;
import io.millrace.amqp.publish.Publisher;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.QueueOperations;
import io.millrace.amqp.topology.AmqpQueues;
import io.millrace.amqp.topology.ExchangesByVhost;
import io.millrace.amqp.topology.UnusedQueues;
import io.millrace.broker.core.Core;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.queue.QueueListener;
import io.millrace.broker.settings.DeletionPause;
import java.util.UUID;

/** What the leader of a queue does for it without a request: dead letters, and the end of unused queues. Thread safe. */
public final class QueueMaintenance implements QueueListener {
    private final DeadLetterMoves deadLetters;
    private final UnusedQueues unused;
    private final AmqpQueues queues;

    public QueueMaintenance(
            Core core,
            AmqpQueues queues,
            ExchangesByVhost exchanges,
            QueueOperations operations,
            Publisher publisher,
            FrontEndContext context) {
        this.deadLetters = new DeadLetterMoves(core.queues(), exchanges, operations, publisher, context);
        this.queues = queues;
        this.unused = new UnusedQueues(
                core.partitions(),
                queues,
                operations,
                new DeletionPause(core.settings(), context.time()),
                context.nanos());
    }

    @Override
    public void died(QualifiedName queue) {
        AmqpQueue found = queues.find(queue);
        if (found != null) {
            deadLetters.begin(found);
        }
    }

    /** Retries the dead letters that were left. One task calls it several times a second. */
    public void retryDeadLetters() {
        deadLetters.look();
    }

    @Override
    public void joined(UUID queue) {
        unused.used(queue);
    }

    /** Deletes the queues whose {@code x-expires} has passed, or whose clients are lost. One task calls it several times a second. */
    public void deleteUnused() {
        unused.look();
        queues.deleteOrphans();
    }
}
