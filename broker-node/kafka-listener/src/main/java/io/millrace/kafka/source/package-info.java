/** The client by which a link reads from Apache Kafka, or from another Millrace cluster. */
@NullMarked
package io.millrace.kafka.source;

import org.jspecify.annotations.NullMarked;
