/** Workers of a queue and what is delivered to them. */
@NullMarked
package io.millrace.broker.queue.worker;

import org.jspecify.annotations.NullMarked;
