/** Tests of retention, compaction and erasure. */
@NullMarked
package io.millrace.it.deletion;

import org.jspecify.annotations.NullMarked;
