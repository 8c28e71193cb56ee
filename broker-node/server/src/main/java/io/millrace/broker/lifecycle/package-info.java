/** The threads and started parts of a broker, and the notifications between the parts. */
@NullMarked
package io.millrace.broker.lifecycle;

import org.jspecify.annotations.NullMarked;
