/** The coordination of backups, on the leader of the metadata. */
@NullMarked
package io.millrace.tiered.backup;

import org.jspecify.annotations.NullMarked;
