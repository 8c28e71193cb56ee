/** Parsing, compatibility, decoding and encoding for JSON Schema. */
@NullMarked
package io.millrace.schemas.json;

import org.jspecify.annotations.NullMarked;
