@NullMarked
package io.millrace.broker.queue.state;

import org.jspecify.annotations.NullMarked;
