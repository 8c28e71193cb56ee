/** Protobuf schemas and records. Wire parses the text, and protobuf-java resolves and validates the descriptors. */
@NullMarked
package io.millrace.schemas.protobuf;

import org.jspecify.annotations.NullMarked;
