/** A request of a client, and what the listener remembers of its connection. */
@NullMarked
package io.millrace.kafka.api.call;

import org.jspecify.annotations.NullMarked;
