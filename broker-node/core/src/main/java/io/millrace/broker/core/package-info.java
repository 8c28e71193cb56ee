/** The core of the broker, which front-ends call. */
@NullMarked
package io.millrace.broker.core;

import org.jspecify.annotations.NullMarked;
