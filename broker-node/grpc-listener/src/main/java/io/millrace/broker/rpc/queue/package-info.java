/** The gRPC service for work queues. */
@NullMarked
package io.millrace.broker.rpc.queue;

import org.jspecify.annotations.NullMarked;
