/** The queues of AMQP clients on the broker's core. Only this package calls the core. */
@NullMarked
package io.millrace.amqp.core;

import org.jspecify.annotations.NullMarked;
