/** Codec for protobuf keys and values. The only client package that exposes protobuf types. */
@NullMarked
package io.millrace.client.protobuf;

import org.jspecify.annotations.NullMarked;
