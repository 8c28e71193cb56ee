/** Kafka's share groups on work queues: their queues, and the sessions of their consumers. */
@NullMarked
package io.millrace.broker.share;

import org.jspecify.annotations.NullMarked;
