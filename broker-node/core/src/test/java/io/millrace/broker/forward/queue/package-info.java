@NullMarked
package io.millrace.broker.forward.queue;

import org.jspecify.annotations.NullMarked;
