/** Work queues: their management, and the delivery of records to workers. */
@NullMarked
package io.millrace.broker.queue;

import org.jspecify.annotations.NullMarked;
