/** Converts management values to and from the messages of the gRPC API. Not part of the Java client's API. */
@NullMarked
package io.millrace.management.wire;

import org.jspecify.annotations.NullMarked;
