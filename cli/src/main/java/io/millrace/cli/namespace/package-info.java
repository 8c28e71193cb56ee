/** The commands for namespaces. */
@NullMarked
package io.millrace.cli.namespace;

import org.jspecify.annotations.NullMarked;
