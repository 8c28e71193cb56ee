/** Receives messages from the leader of a queue, and settles them. */
@NullMarked
package io.millrace.amqp.consume;

import org.jspecify.annotations.NullMarked;
