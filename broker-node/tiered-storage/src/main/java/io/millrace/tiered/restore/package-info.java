/** Restores a cluster or one topic from a restore point. */
@NullMarked
package io.millrace.tiered.restore;

import org.jspecify.annotations.NullMarked;
