/** The connections and channels of AMQP clients. */
@NullMarked
package io.millrace.amqp.server;

import org.jspecify.annotations.NullMarked;
