/** Skips the offsets that lost records may have had. */
@NullMarked
package io.millrace.replication.state.gap;

import org.jspecify.annotations.NullMarked;
