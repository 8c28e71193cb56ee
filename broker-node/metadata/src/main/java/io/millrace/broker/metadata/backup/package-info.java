/** The state of backups in the cluster metadata. */
@NullMarked
package io.millrace.broker.metadata.backup;

import org.jspecify.annotations.NullMarked;
