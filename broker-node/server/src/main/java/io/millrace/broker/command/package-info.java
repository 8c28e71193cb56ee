/** The commands {@code millrace broker} and {@code millrace inspect}. */
@NullMarked
package io.millrace.broker.command;

import org.jspecify.annotations.NullMarked;
