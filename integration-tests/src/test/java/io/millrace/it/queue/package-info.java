/** Tests of work queues. */
@NullMarked
package io.millrace.it.queue;

import org.jspecify.annotations.NullMarked;
