/** The core's management operations on exchanges, queues and messages, by the code that serves AMQP clients. */
@NullMarked
package io.millrace.amqp.manage;

import org.jspecify.annotations.NullMarked;
