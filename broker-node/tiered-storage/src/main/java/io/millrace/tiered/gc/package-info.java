/** Garbage collection, and the choice of the packs that are rewritten. */
@NullMarked
package io.millrace.tiered.gc;

import org.jspecify.annotations.NullMarked;
