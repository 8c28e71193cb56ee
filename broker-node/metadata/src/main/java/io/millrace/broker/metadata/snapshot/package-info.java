/** The cluster's metadata as part of a backup. Pure. */
@NullMarked
package io.millrace.broker.metadata.snapshot;

import org.jspecify.annotations.NullMarked;
