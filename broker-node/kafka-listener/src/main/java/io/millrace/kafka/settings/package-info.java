/** Settings of topics and brokers under Kafka's names. */
@NullMarked
package io.millrace.kafka.settings;

import org.jspecify.annotations.NullMarked;
