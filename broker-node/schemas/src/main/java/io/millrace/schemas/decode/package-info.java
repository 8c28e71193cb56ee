/** Converts keys and values that begin with a schema ID to JSON. */
@NullMarked
package io.millrace.schemas.decode;

import org.jspecify.annotations.NullMarked;
