/** The gRPC service for reads and subscriptions. */
@NullMarked
package io.millrace.broker.rpc.fetch;

import org.jspecify.annotations.NullMarked;
