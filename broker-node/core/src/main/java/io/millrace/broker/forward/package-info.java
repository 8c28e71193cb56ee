/**
 * Forwards requests of clients that can reach only one broker. The leaders of the partitions or groups answer, and
 * their answers are passed back.
 */
@NullMarked
package io.millrace.broker.forward;

import org.jspecify.annotations.NullMarked;
