/** Backups, restores and tiered storage, as a user meets them. */
@NullMarked
package io.millrace.it.backup;

import org.jspecify.annotations.NullMarked;
