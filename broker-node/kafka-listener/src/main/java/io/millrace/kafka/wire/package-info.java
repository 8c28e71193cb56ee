/** Kafka's frames and connections over Netty. This package treats messages only as bytes and numbers. */
@NullMarked
package io.millrace.kafka.wire;

import org.jspecify.annotations.NullMarked;
