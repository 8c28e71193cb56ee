/** The stored form of the state of backups. */
@NullMarked
package io.millrace.broker.metadata.backup.codec;

import org.jspecify.annotations.NullMarked;
