/** Receives gRPC requests: flow control, limits and admission, before a service sees a request. */
@NullMarked
package io.millrace.broker.rpc.transport;

import org.jspecify.annotations.NullMarked;
