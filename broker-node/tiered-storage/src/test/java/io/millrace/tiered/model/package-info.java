/** The model of backups. */
@NullMarked
package io.millrace.tiered.model;

import org.jspecify.annotations.NullMarked;
