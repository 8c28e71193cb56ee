/** Appends published and dead-lettered messages to the topics of their queues. */
@NullMarked
package io.millrace.amqp.publish;

import org.jspecify.annotations.NullMarked;
