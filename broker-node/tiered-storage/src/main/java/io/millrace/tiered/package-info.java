/** Backups and tiered storage, as the rest of the broker uses them. */
@NullMarked
package io.millrace.tiered;

import org.jspecify.annotations.NullMarked;
