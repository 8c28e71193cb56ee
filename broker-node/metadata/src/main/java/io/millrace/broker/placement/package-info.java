/** The placement of replicas, and the steps that move them there. Pure: no clock, no thread, no I/O. */
@NullMarked
package io.millrace.broker.placement;

import org.jspecify.annotations.NullMarked;
