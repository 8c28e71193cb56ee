/** The {@code backup} commands. */
@NullMarked
package io.millrace.cli.backup;

import org.jspecify.annotations.NullMarked;
