/** Tests of the command-line tool against real brokers. */
@NullMarked
package io.millrace.it.cli;

import org.jspecify.annotations.NullMarked;
