/** Reads and writes the topic {@code _schemas} on behalf of callers. */
@NullMarked
package io.millrace.schemas.registry;

import org.jspecify.annotations.NullMarked;
