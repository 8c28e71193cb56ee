/** The gRPC services for exchanges, AMQP queues, definitions and client connections. */
@NullMarked
package io.millrace.broker.rpc.manage;

import org.jspecify.annotations.NullMarked;
