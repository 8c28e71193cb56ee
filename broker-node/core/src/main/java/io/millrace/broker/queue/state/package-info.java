/** The order in which the records of a queue are delivered. Pure. */
@NullMarked
package io.millrace.broker.queue.state;

import org.jspecify.annotations.NullMarked;
