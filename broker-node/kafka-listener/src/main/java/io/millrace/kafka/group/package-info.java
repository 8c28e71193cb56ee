/** Coordinates Kafka's classic groups: carries out what their state machines decide. */
@NullMarked
package io.millrace.kafka.group;

import org.jspecify.annotations.NullMarked;
