/** Direct reply-to: replies that go to the channel of their request, without a queue. */
@NullMarked
package io.millrace.amqp.reply;

import org.jspecify.annotations.NullMarked;
