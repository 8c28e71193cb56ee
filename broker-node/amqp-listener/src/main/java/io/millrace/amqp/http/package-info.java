/** RabbitMQ's management HTTP API: an adapter to the core's management operations. */
@NullMarked
package io.millrace.amqp.http;

import org.jspecify.annotations.NullMarked;
