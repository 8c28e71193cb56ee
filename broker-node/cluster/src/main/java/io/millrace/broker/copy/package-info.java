/** Copies replicas from other brokers, where they lack entries that no Raft log contains any more. */
@NullMarked
package io.millrace.broker.copy;

import org.jspecify.annotations.NullMarked;
