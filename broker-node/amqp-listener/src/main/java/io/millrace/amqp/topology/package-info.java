/** Declares and deletes queues, exchanges and bindings. */
@NullMarked
package io.millrace.amqp.topology;

import org.jspecify.annotations.NullMarked;
