/** The state machines of Kafka's classic and consumer groups. Pure: no clock, thread or I/O. */
@NullMarked
package io.millrace.kafka.group.state;

import org.jspecify.annotations.NullMarked;
