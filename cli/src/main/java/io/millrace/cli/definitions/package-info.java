/** The commands for definitions files. */
@NullMarked
package io.millrace.cli.definitions;

import org.jspecify.annotations.NullMarked;
