/**
 * Conversion of record batches between Kafka's message classes and the core. Only this package uses Kafka's internal
 * record classes.
 */
@NullMarked
package io.millrace.kafka.batch;

import org.jspecify.annotations.NullMarked;
