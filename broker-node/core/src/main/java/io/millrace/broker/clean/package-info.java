/** Decides when records are removed from which partitions. */
@NullMarked
package io.millrace.broker.clean;

import org.jspecify.annotations.NullMarked;
