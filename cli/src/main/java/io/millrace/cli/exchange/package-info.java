/** The commands for exchanges and bindings. */
@NullMarked
package io.millrace.cli.exchange;

import org.jspecify.annotations.NullMarked;
