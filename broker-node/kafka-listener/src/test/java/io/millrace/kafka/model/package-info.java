/** The model of transactions. It is in this module because it runs the group coordinator of the Kafka listener. */
@NullMarked
package io.millrace.kafka.model;

import org.jspecify.annotations.NullMarked;
