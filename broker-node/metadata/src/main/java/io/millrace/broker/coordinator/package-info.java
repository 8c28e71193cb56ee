/** The runtime of coordinators, which keep state in memory while this broker leads a shard. */
@NullMarked
package io.millrace.broker.coordinator;

import org.jspecify.annotations.NullMarked;
