/** The commands for policies. */
@NullMarked
package io.millrace.cli.policy;

import org.jspecify.annotations.NullMarked;
