/** The gRPC service for logins, users, tokens and rules. */
@NullMarked
package io.millrace.broker.rpc.access;

import org.jspecify.annotations.NullMarked;
