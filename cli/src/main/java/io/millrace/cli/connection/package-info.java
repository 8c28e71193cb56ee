/** The commands for the connections of clients. */
@NullMarked
package io.millrace.cli.connection;

import org.jspecify.annotations.NullMarked;
