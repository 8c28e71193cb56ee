/** Checks whether the replicas of a shard contain the same records. */
@NullMarked
package io.millrace.broker.verify;

import org.jspecify.annotations.NullMarked;
