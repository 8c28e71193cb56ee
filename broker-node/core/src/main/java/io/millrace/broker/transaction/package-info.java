/** Transactions across shards: the requests of producers, completion, and recovery. */
@NullMarked
package io.millrace.broker.transaction;

import org.jspecify.annotations.NullMarked;
