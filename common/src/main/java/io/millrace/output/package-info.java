/** The output of commands, and the detection of failed writes. */
@NullMarked
package io.millrace.output;

import org.jspecify.annotations.NullMarked;
