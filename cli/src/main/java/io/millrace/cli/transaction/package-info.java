/** The commands for transactions. */
@NullMarked
package io.millrace.cli.transaction;

import org.jspecify.annotations.NullMarked;
