/** The clock that brokers and clients use, passed in so that a test can control it. */
@NullMarked
package io.millrace.time;

import org.jspecify.annotations.NullMarked;
