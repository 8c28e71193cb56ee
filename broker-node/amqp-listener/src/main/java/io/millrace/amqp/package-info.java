/** The front-end for AMQP 0-9-1, the protocol of RabbitMQ's clients. */
@NullMarked
package io.millrace.amqp;

import org.jspecify.annotations.NullMarked;
