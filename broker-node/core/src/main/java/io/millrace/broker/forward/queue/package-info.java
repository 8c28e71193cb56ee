/** Routes the operations on queues to the brokers that can run them, for all listeners. */
@NullMarked
package io.millrace.broker.forward.queue;

import org.jspecify.annotations.NullMarked;
