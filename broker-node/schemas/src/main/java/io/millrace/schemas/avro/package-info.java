/** Parsing, compatibility, decoding and encoding for Avro. */
@NullMarked
package io.millrace.schemas.avro;

import org.jspecify.annotations.NullMarked;
