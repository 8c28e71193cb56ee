/** Offloaded records: the eviction of their local bytes, reads from the object store, and their verification. */
@NullMarked
package io.millrace.tiered.read;

import org.jspecify.annotations.NullMarked;
