/** Finds the shard of a partition or group, and sends commands to its leader. */
@NullMarked
package io.millrace.broker.metadata.routing;

import org.jspecify.annotations.NullMarked;
