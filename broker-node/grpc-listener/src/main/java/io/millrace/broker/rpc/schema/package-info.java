/** The gRPC service of the schema registry. */
@NullMarked
package io.millrace.broker.rpc.schema;

import org.jspecify.annotations.NullMarked;
