/** A model of power loss for the Raft log, the shard log and the index together. */
@NullMarked
package io.millrace.replication.payload;

import org.jspecify.annotations.NullMarked;
