/** The APIs of Kafka's transaction coordinator. */
@NullMarked
package io.millrace.kafka.api.transaction;

import org.jspecify.annotations.NullMarked;
