/** Tests of snapshots and blocks, and the model of backups. */
@NullMarked
package io.millrace.replication.tier;

import org.jspecify.annotations.NullMarked;
