/** The replicated state machine of the metadata shard. */
@NullMarked
package io.millrace.broker.metadata.replica;

import org.jspecify.annotations.NullMarked;
