/** The gRPC service for topics and the cluster. */
@NullMarked
package io.millrace.broker.rpc.admin;

import org.jspecify.annotations.NullMarked;
