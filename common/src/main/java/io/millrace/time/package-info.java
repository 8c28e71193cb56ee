/** Pauses between retries, and the clock of brokers and clients, which is passed in so that a test can control it. */
@NullMarked
package io.millrace.time;

import org.jspecify.annotations.NullMarked;
