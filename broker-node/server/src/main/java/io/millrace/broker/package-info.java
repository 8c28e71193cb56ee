/** The entry points of a broker: {@code Main} for a process of its own, {@code Broker} for embedding. */
@NullMarked
package io.millrace.broker;

import org.jspecify.annotations.NullMarked;
