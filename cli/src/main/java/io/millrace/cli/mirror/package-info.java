/** The {@code mirror} commands. */
@NullMarked
package io.millrace.cli.mirror;

import org.jspecify.annotations.NullMarked;
