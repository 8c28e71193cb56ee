/** Kafka's APIs for consumer groups and committed positions. */
@NullMarked
package io.millrace.kafka.api.group;

import org.jspecify.annotations.NullMarked;
