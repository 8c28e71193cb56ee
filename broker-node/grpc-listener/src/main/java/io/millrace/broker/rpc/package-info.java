/** The gRPC front-end of the broker. It only translates calls and errors. */
@NullMarked
package io.millrace.broker.rpc;

import org.jspecify.annotations.NullMarked;
