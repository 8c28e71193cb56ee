/** The gRPC services for groups and positions. */
@NullMarked
package io.millrace.broker.rpc.group;

import org.jspecify.annotations.NullMarked;
