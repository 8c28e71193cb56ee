/** Mapping of Millrace's errors to Kafka's error codes. */
@NullMarked
package io.millrace.kafka.fault;

import org.jspecify.annotations.NullMarked;
