/** The frames, methods and tables of AMQP 0-9-1. Pure: no I/O, no clock, no threads. */
@NullMarked
package io.millrace.amqp.wire;

import org.jspecify.annotations.NullMarked;
