/** Continues a stopped import without duplicates or gaps. */
@NullMarked
package io.millrace.cli.resume;

import org.jspecify.annotations.NullMarked;
