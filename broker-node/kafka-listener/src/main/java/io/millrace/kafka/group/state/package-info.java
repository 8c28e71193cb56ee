/** The state machine of Kafka's classic groups. Pure: no clock, thread or I/O. */
@NullMarked
package io.millrace.kafka.group.state;

import org.jspecify.annotations.NullMarked;
