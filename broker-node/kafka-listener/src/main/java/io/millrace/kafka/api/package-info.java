/** One class for each API of Kafka's protocol. It translates a request for the core, and the result into a response. */
@NullMarked
package io.millrace.kafka.api;

import org.jspecify.annotations.NullMarked;
