/** The front-end for Apache Kafka's protocol. */
@NullMarked
package io.millrace.kafka;

import org.jspecify.annotations.NullMarked;
