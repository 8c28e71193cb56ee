/** The gRPC service for appends. */
@NullMarked
package io.millrace.broker.rpc.produce;

import org.jspecify.annotations.NullMarked;
