/** The changes that a restore from a backup makes to the cluster metadata. Pure. */
@NullMarked
package io.millrace.broker.metadata.restore;

import org.jspecify.annotations.NullMarked;
