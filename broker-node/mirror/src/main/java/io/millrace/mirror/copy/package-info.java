/** Copies the batches of mirrored partitions, and compares them with the source. */
@NullMarked
package io.millrace.mirror.copy;

import org.jspecify.annotations.NullMarked;
