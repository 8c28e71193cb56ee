/** What all gRPC services share: errors, deadlines, interceptors. */
@NullMarked
package io.millrace.broker.rpc.call;

import org.jspecify.annotations.NullMarked;
