/** Tests of the console, and of the calls that its pages make. */
@NullMarked
package io.millrace.it.console;

import org.jspecify.annotations.NullMarked;
