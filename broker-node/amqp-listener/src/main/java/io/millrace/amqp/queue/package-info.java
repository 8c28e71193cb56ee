/** The queues and messages of AMQP clients, and the calls to the leader of a queue. */
@NullMarked
package io.millrace.amqp.queue;

import org.jspecify.annotations.NullMarked;
