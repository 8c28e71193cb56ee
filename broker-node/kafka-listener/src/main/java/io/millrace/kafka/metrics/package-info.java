/** Counts the traffic of Kafka's clients. */
@NullMarked
package io.millrace.kafka.metrics;

import org.jspecify.annotations.NullMarked;
