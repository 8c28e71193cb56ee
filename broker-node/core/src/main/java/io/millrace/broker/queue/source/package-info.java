/** Records and rows that a queue reads from its partition. */
@NullMarked
package io.millrace.broker.queue.source;

import org.jspecify.annotations.NullMarked;
