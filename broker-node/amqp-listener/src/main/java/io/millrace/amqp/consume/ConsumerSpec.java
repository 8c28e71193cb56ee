package io.millrace.amqp.consume;

import io.millrace.amqp.queue.AmqpQueue;

/** A consumer as its client has requested it. */
public record ConsumerSpec(String tag, AmqpQueue queue, boolean isAcked, int priority, boolean isExclusive) {}
