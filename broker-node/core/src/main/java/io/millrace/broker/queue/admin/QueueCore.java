package io.millrace.broker.queue.admin;

import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.source.RecordLoader;

/** The parts of the broker that manage and deliver work queues. */
public record QueueCore(
        QueueAdmin admin,
        QueueDeclares declares,
        QueueDispatch dispatch,
        DeadLetters deadLetters,
        RecordLoader loader) {}
