/** Finds the queues that a message belongs to. Pure. */
@NullMarked
package io.millrace.amqp.route;

import org.jspecify.annotations.NullMarked;
