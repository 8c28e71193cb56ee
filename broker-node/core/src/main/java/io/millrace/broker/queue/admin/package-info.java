/** Administration of work queues, and their dead letters. */
@NullMarked
package io.millrace.broker.queue.admin;

import org.jspecify.annotations.NullMarked;
