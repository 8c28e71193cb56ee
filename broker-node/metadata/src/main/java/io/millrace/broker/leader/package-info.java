/** Calls the leaders of shards, on whichever broker they are, and retries after failures. */
@NullMarked
package io.millrace.broker.leader;

import org.jspecify.annotations.NullMarked;
