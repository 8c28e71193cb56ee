/** What a channel remembers: contents that arrive, unacked messages, confirms. Pure. */
@NullMarked
package io.millrace.amqp.state;

import org.jspecify.annotations.NullMarked;
