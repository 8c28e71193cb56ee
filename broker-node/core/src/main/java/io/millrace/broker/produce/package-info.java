/** The write path: appends batches to shards, within the budget for bytes in flight. */
@NullMarked
package io.millrace.broker.produce;

import org.jspecify.annotations.NullMarked;
